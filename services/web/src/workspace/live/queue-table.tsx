// The table of queues: waiting visitors, available agents and the day's statistics.

import type { BoardPush, BoardQueue } from "@frontdesk/client/staff";
import { useCurrentTime } from "../../ui/observable-store";
import { agentStatusName } from "../agents/agent-status-menu";
import { formatWaitingTime } from "../durations";
import { PAGE_LANGUAGE } from "../page-language";
import type { TicketPages } from "../tickets/ticket-list";
import { formatPercent, getLongestWaitStartMs, snoozedCountText } from "./board-data";
import type { BoardStore } from "./board-store";
import { BoardTable, SelectableRow } from "./board-table";
import { t } from "./texts";

interface QueueTableProps {
  store: BoardStore;
  board: BoardPush;
  snoozed: TicketPages | undefined;
}

const QUEUE_COLUMNS = [
  t("queue"),
  t("waiting"),
  t("offered"),
  t("withAgents"),
  t("snoozed"),
  t("longestWait"),
  t("agents"),
  t("freeSlots"),
  t("inTime"),
  t("chatsToday"),
  t("served"),
  t("abandoned"),
];

export function QueueTable({ store, board, snoozed }: QueueTableProps) {
  useCurrentTime(1_000);
  return (
    <BoardTable
      name="queues"
      title={t("queues")}
      columns={QUEUE_COLUMNS}
      emptyText={t("noQueues")}
      rows={(board.queues ?? []).map((queue) => (
        <QueueRow key={queue.state?.queue} store={store} queue={queue} snoozed={snoozed} />
      ))}
    />
  );
}

function QueueRow({
  store,
  queue,
  snoozed,
}: Omit<QueueTableProps, "board"> & { queue: BoardQueue }) {
  const name = queue.state?.queue ?? "";
  const { waiting = 0, offered = 0 } = queue.state ?? {};
  const longestWaitStartMs = getLongestWaitStartMs(queue);
  const isSelected = store.filter.queue === name;
  return (
    <SelectableRow
      isSelected={isSelected}
      name={store.queueTitle(name)}
      title={t("filterByQueue")}
      toggle={() => store.updateFilter({ queue: isSelected ? "" : name })}
      nameDetails={!queue.isOpen && <span class="badge">{t("closed")}</span>}
    >
      <td data-emphasized={waiting > 0}>{waiting}</td>
      <td>{offered}</td>
      <td>{queue.assigned ?? 0}</td>
      <td>{snoozedCountText(snoozed, name)}</td>
      <td>
        {longestWaitStartMs === undefined
          ? "–"
          : formatWaitingTime(store.serverTimeMs() - longestWaitStartMs)}
      </td>
      <td>
        <AgentCount status="ONLINE" count={queue.agentsOnline} />
        <AgentCount status="BUSY" count={queue.agentsBusy} />
        <AgentCount status="AWAY" count={queue.agentsAway} />
      </td>
      <td>{queue.freeSlots ?? 0}</td>
      <td>{formatPercent(queue.answeredInTime, PAGE_LANGUAGE)}</td>
      <td>{queue.arrivals ?? 0}</td>
      <td>{queue.served ?? 0}</td>
      <td>{queue.abandoned ?? 0}</td>
    </SelectableRow>
  );
}

interface AgentCountProps {
  status: "ONLINE" | "BUSY" | "AWAY";
  count: number | undefined;
}

function AgentCount({ status, count = 0 }: AgentCountProps) {
  const name = agentStatusName(`AGENT_STATUS_${status}`);
  return (
    <span class="agent-count" title={`${name}: ${count}`}>
      <span class="status-dot" data-status={`AGENT_STATUS_${status}`} /> {count}
      <span class="visually-hidden"> {name}</span>
    </span>
  );
}
