// The table of conversations that have a target to meet. The earliest due time comes first.

import type { ConversationState } from "@frontdesk/client/staff";
import { agentName } from "../agents/agent-name";
import { DueBadge, PriorityBadge } from "../tickets/ticket-badges";
import type { PolledTickets } from "../tickets/ticket-list";
import { targetName } from "../tickets/ticket-texts";
import type { BoardStore } from "./board-store";
import { BoardTable } from "./board-table";
import { t } from "./texts";
import { WatchableRow } from "./watchable-row";

const DUE_COLUMNS = [
  t("visitor"),
  t("dueTime"),
  t("target"),
  t("queue"),
  t("assignee"),
  t("priority"),
];

export function DueTable({ store, due }: { store: BoardStore; due: PolledTickets }) {
  const { list, hasFailed } = due;
  return (
    <BoardTable
      name="due"
      title={t("due")}
      columns={DUE_COLUMNS}
      emptyText={list ? t("nothingDue") : t("connecting")}
      rows={(list?.conversations ?? []).map((state) => (
        <DueRow key={state.conversationId} store={store} state={state} />
      ))}
      footerText={hasFailed ? t("listIsStale") : list?.hasMore && t("onlyEarliest")}
    />
  );
}

function DueRow({ store, state }: { store: BoardStore; state: ConversationState }) {
  const dueTime = state.dueTimes?.[0];
  const assignee =
    state.phase === "CONVERSATION_PHASE_ASSIGNED" ? state.agent : state.snoozed?.assignee;
  return (
    <WatchableRow
      store={store}
      state={state}
      nameDetails={<small class="muted">{state.reference}</small>}
    >
      <td>
        <DueBadge store={store} dueTime={dueTime} isShort />
      </td>
      <td>{targetName(dueTime?.target)}</td>
      <td>{store.queueTitle(state.queue)}</td>
      <td>
        {assignee ? agentName(assignee) : "–"}
        {state.snoozed && <span class="badge">{t("stateSnoozed")}</span>}
      </td>
      <td>
        {state.extraPriorityMinutes ? (
          <PriorityBadge store={store} minutes={state.extraPriorityMinutes} />
        ) : (
          t("normal")
        )}
      </td>
    </WatchableRow>
  );
}
