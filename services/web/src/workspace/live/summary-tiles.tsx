// The most important numbers of the site.

import type { BoardPush } from "@frontdesk/client/staff";
import { useCurrentTime } from "../../ui/observable-store";
import { formatWaitingTime } from "../durations";
import { PAGE_LANGUAGE } from "../page-language";
import type { TicketPages } from "../tickets/ticket-list";
import { calculateSiteTotals, overdueCountText, snoozedCountText } from "./board-data";
import type { BoardStore } from "./board-store";
import { t } from "./texts";

const formatCount = new Intl.NumberFormat(PAGE_LANGUAGE).format;

interface SummaryTilesProps {
  store: BoardStore;
  board: BoardPush;
  due: TicketPages | undefined;
  snoozed: TicketPages | undefined;
}

export function SummaryTiles({ store, board, due, snoozed }: SummaryTilesProps) {
  useCurrentTime(1_000);
  const { waiting, assigned, longestWaitStartMs, agentsOnline, arrivals, abandoned } =
    calculateSiteTotals(board);
  const longest =
    longestWaitStartMs === undefined
      ? "–"
      : formatWaitingTime(store.serverTimeMs() - longestWaitStartMs);
  const overdue = overdueCountText(due, store.serverTimeMs());
  return (
    <dl class="summary-tiles" aria-label={t("siteNow")}>
      <SummaryTile name={t("waiting")} value={formatCount(waiting)} />
      <SummaryTile name={t("longestWait")} value={longest} />
      <SummaryTile name={t("withAgents")} value={formatCount(assigned)} />
      <SummaryTile name={t("snoozed")} value={snoozedCountText(snoozed)} />
      <SummaryTile name={t("overdue")} value={overdue} isAlarming={/^[1-9]/.test(overdue)} />
      <SummaryTile name={t("agentsOnline")} value={formatCount(agentsOnline)} />
      <SummaryTile name={t("chatsToday")} value={formatCount(arrivals)} />
      <SummaryTile name={t("abandonedToday")} value={formatCount(abandoned)} />
    </dl>
  );
}

function SummaryTile({
  name,
  value,
  isAlarming,
}: {
  name: string;
  value: string;
  isAlarming?: boolean;
}) {
  return (
    <div>
      <dt>{name}</dt>
      <dd data-alarm={isAlarming}>{value}</dd>
    </div>
  );
}
