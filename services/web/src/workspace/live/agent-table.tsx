// The table of agents with their status, its duration and their workload.

import type { BoardAgent, BoardPush } from "@frontdesk/client/staff";
import { parseTimestampMs } from "@frontdesk/client/staff";
import { agentName } from "../agents/agent-name";
import { agentStatusName } from "../agents/agent-status-menu";
import { formatElapsedTime } from "../durations";
import { sortAgentsByStatus } from "./board-data";
import type { BoardStore } from "./board-store";
import { BoardTable, SelectableRow } from "./board-table";
import { t } from "./texts";

interface AgentTableProps {
  store: BoardStore;
  board: BoardPush;
}

const AGENT_COLUMNS = [t("agent"), t("status"), t("since"), t("chats"), t("slots")];

export function AgentTable({ store, board }: AgentTableProps) {
  return (
    <BoardTable
      name="agents"
      title={t("agents")}
      columns={AGENT_COLUMNS}
      emptyText={t("nobodySignedIn")}
      rows={sortAgentsByStatus(board).map((agent) => (
        <AgentRow key={agent.state?.agent?.id} store={store} agent={agent} />
      ))}
    />
  );
}

function AgentRow({ store, agent }: { store: BoardStore; agent: BoardAgent }) {
  const {
    agent: participant,
    status = "AGENT_STATUS_OFFLINE",
    statusReason,
    statusSince,
  } = agent.state ?? {};
  const { usedSlots = 0, capacity = 0, missedOffers = 0, languages = [] } = agent.state ?? {};
  const id = participant?.id ?? "";
  const isSelected = store.filter.agentId === id && id !== "";
  const statusSinceMs = parseTimestampMs(statusSince, 0);
  return (
    <SelectableRow
      isSelected={isSelected}
      name={agentName(participant)}
      title={t("filterByAgent")}
      toggle={() => store.updateFilter({ agentId: isSelected ? "" : id })}
      nameDetails={languages.length > 0 && <small class="muted">{languages.join(", ")}</small>}
    >
      <td>
        <span class="status-dot" data-status={status} /> {agentStatusName(status)}
        {statusReason && <span class="muted"> · {statusReason}</span>}
        {missedOffers > 0 && (
          <span class="alarm-badge" title={t("missedHint")}>
            {t("missed", { count: missedOffers })}
          </span>
        )}
      </td>
      <td>{statusSinceMs > 0 ? formatElapsedTime(store.serverTimeMs() - statusSinceMs) : "–"}</td>
      <td>{agent.conversationCount ?? 0}</td>
      <td data-emphasized={capacity > 0 && usedSlots >= capacity}>
        {usedSlots}/{capacity}
      </td>
    </SelectableRow>
  );
}
