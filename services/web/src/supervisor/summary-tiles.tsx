// The most important numbers of the site.

import type { BoardPush } from "@frontdesk/client/staff";
import { useCurrentTime } from "../ui/observable-store";
import { calculateSiteTotals, formatWaitingTime } from "./board-data";
import type { BoardStore } from "./board-store";

export function SummaryTiles({ store, board }: { store: BoardStore; board: BoardPush }) {
  useCurrentTime(1_000);
  const { waiting, assigned, longestWaitStartMs, agentsOnline, arrivals, abandoned } =
    calculateSiteTotals(board);
  const longest =
    longestWaitStartMs === undefined
      ? "–"
      : formatWaitingTime(store.serverTimeMs() - longestWaitStartMs);
  return (
    <dl class="summary-tiles" aria-label="The site now">
      <SummaryTile name="Waiting" value={String(waiting)} />
      <SummaryTile name="Longest wait" value={longest} />
      <SummaryTile name="With agents" value={String(assigned)} />
      <SummaryTile name="Agents online" value={String(agentsOnline)} />
      <SummaryTile name="Chats today" value={String(arrivals)} />
      <SummaryTile name="Abandoned today" value={String(abandoned)} />
    </dl>
  );
}

function SummaryTile({ name, value }: { name: string; value: string }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{value}</dd>
    </div>
  );
}
