// The most important numbers of the site.

import type { BoardPush } from "@frontdesk/client/staff";
import { formatWaitingTime } from "../staff/durations";
import { PAGE_LANGUAGE } from "../staff/page-language";
import { useCurrentTime } from "../ui/observable-store";
import { calculateSiteTotals } from "./board-data";
import type { BoardStore } from "./board-store";
import { t } from "./texts";

const formatCount = new Intl.NumberFormat(PAGE_LANGUAGE).format;

export function SummaryTiles({ store, board }: { store: BoardStore; board: BoardPush }) {
  useCurrentTime(1_000);
  const { waiting, assigned, longestWaitStartMs, agentsOnline, arrivals, abandoned } =
    calculateSiteTotals(board);
  const longest =
    longestWaitStartMs === undefined
      ? "–"
      : formatWaitingTime(store.serverTimeMs() - longestWaitStartMs);
  return (
    <dl class="summary-tiles" aria-label={t("siteNow")}>
      <SummaryTile name={t("waiting")} value={formatCount(waiting)} />
      <SummaryTile name={t("longestWait")} value={longest} />
      <SummaryTile name={t("withAgents")} value={formatCount(assigned)} />
      <SummaryTile name={t("agentsOnline")} value={formatCount(agentsOnline)} />
      <SummaryTile name={t("chatsToday")} value={formatCount(arrivals)} />
      <SummaryTile name={t("abandonedToday")} value={formatCount(abandoned)} />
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
