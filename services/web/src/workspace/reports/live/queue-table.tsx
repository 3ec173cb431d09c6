// The table of queues: waiting visitors, available agents and the day's figures.

import type { BoardQueue } from "@frontdesk/client/staff";
import { Badge, Button, Card, Table } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { useStaffStore } from "../../store/use-workspace";
import { agentStatusName } from "../../team/agents/agent-status";
import { changeQuery } from "../statistics/report-address";
import { formatCount, formatLongestWait } from "./live-data";
import { t } from "./texts";

const formatPercent = new Intl.NumberFormat(PAGE_LANGUAGE, { style: "percent" }).format;

/** The API leaves out a count of 0. */
const COLUMNS: [string, (queue: BoardQueue, nowMs: number) => string | number | undefined][] = [
  [t("waiting"), (queue) => queue.state?.waiting],
  [t("offered"), (queue) => queue.state?.offered],
  [t("longestWait"), (queue, nowMs) => formatLongestWait([queue], nowMs) ?? "–"],
  [t("list.chatting"), (queue) => queue.assigned],
  [agentStatusName("AGENT_STATUS_ONLINE"), (queue) => queue.agentsOnline],
  [agentStatusName("AGENT_STATUS_BUSY"), (queue) => queue.agentsBusy],
  [agentStatusName("AGENT_STATUS_AWAY"), (queue) => queue.agentsAway],
  [t("freeCapacity"), (queue) => queue.freeSlots],
  [t("today"), (queue) => queue.new],
  [t("replied"), (queue) => queue.replied],
  [t("missedChats"), (queue) => queue.missed],
  [t("inTime"), ({ answeredInTime: share }) => (share === undefined ? "–" : formatPercent(share))],
];

export function QueueTable({ queues, selected }: { queues: BoardQueue[]; selected: string }) {
  return (
    <Card title={t("queues")}>
      <div class="live-queues">
        <Table
          label={t("queues")}
          columns={[t("queue")]}
          figures={COLUMNS.map(([title]) => ({ title }))}
        >
          {queues.map((queue) => (
            <QueueRow
              key={queue.state?.queue}
              queue={queue}
              isSelected={queue.state?.queue === selected}
            />
          ))}
        </Table>
      </div>
    </Card>
  );
}

function QueueRow({ queue, isSelected }: { queue: BoardQueue; isSelected: boolean }) {
  const store = useStaffStore();
  const name = queue.state?.queue;
  return (
    <tr>
      <th scope="row">
        <Button
          class="row-link"
          aria-pressed={isSelected}
          onClick={() => changeQuery({ queue: isSelected ? "" : name })}
        >
          {store.queueTitle(name)}
        </Button>{" "}
        {!queue.isOpen && <Badge>{t("closed")}</Badge>}
      </th>
      {COLUMNS.map(([title, read]) => {
        const value = read(queue, store.serverTimeMs()) ?? 0;
        return (
          <td key={title} class="numeric">
            {typeof value === "number" ? formatCount(value) : value}
          </td>
        );
      })}
    </tr>
  );
}
