// The table of queues: waiting visitors, available agents and the day's statistics.

import type { BoardPush, BoardQueue } from "@frontdesk/client/staff";
import { PAGE_LANGUAGE } from "../staff/page-language";
import { useCurrentTime } from "../ui/observable-store";
import { formatPercent, formatWaitingTime, getLongestWaitStartMs } from "./board-data";
import type { BoardStore } from "./board-store";
import { BoardTable, FilterRow } from "./board-table";

interface QueueTableProps {
  store: BoardStore;
  board: BoardPush;
}

const QUEUE_COLUMNS = [
  "Queue",
  "Waiting",
  "Offered",
  "With agents",
  "Longest wait",
  "Agents",
  "Free slots",
  "In time",
  "Chats today",
  "Served",
  "Abandoned",
];

export function QueueTable({ store, board }: QueueTableProps) {
  useCurrentTime(1_000);
  return (
    <BoardTable
      name="queues"
      title="Queues"
      columns={QUEUE_COLUMNS}
      emptyText="There are no queues."
      rows={(board.queues ?? []).map((queue) => (
        <QueueRow key={queue.state?.queue} store={store} queue={queue} />
      ))}
    />
  );
}

function QueueRow({ store, queue }: { store: BoardStore; queue: BoardQueue }) {
  const name = queue.state?.queue ?? "";
  const { waiting = 0, offered = 0 } = queue.state ?? {};
  const longestWaitStartMs = getLongestWaitStartMs(queue);
  const isSelected = store.filter.queue === name;
  return (
    <FilterRow
      isSelected={isSelected}
      name={name}
      title="List only these conversations"
      toggleFilter={() => store.updateFilter({ queue: isSelected ? "" : name })}
      nameDetails={!queue.isOpen && <span class="badge">closed</span>}
    >
      <td data-emphasized={waiting > 0}>{waiting}</td>
      <td>{offered}</td>
      <td>{queue.assigned ?? 0}</td>
      <td>
        {longestWaitStartMs === undefined
          ? "–"
          : formatWaitingTime(store.serverTimeMs() - longestWaitStartMs)}
      </td>
      <td>
        <AgentCount status="ONLINE" name="online" count={queue.agentsOnline} />
        <AgentCount status="BUSY" name="busy" count={queue.agentsBusy} />
        <AgentCount status="AWAY" name="away" count={queue.agentsAway} />
      </td>
      <td>{queue.freeSlots ?? 0}</td>
      <td>{formatPercent(queue.serviceLevel, PAGE_LANGUAGE)}</td>
      <td>{queue.arrivals ?? 0}</td>
      <td>{queue.served ?? 0}</td>
      <td>{queue.abandoned ?? 0}</td>
    </FilterRow>
  );
}

interface AgentCountProps {
  status: "ONLINE" | "BUSY" | "AWAY";
  name: string;
  count: number | undefined;
}

function AgentCount({ status, name, count = 0 }: AgentCountProps) {
  return (
    <span class="agent-count" title={`${count} ${name}`}>
      <span class="status-dot" data-status={`AGENT_STATUS_${status}`} /> {count}
      <span class="visually-hidden"> {name}</span>
    </span>
  );
}
