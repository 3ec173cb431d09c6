// The lists of the views "Snoozed" and "Queue".

import { type ConversationState, parseTimestampMs } from "@frontdesk/client/staff";
import { Avatar } from "../../ui/avatar";
import { Button } from "../../ui/buttons";
import { agentName } from "../agents/agent-name";
import { shortWaitText } from "../durations";
import { visitorDisplayName } from "../store/staff-chat";
import { DueBadge, PriorityBadge } from "../tickets/ticket-badges";
import type { PolledTickets } from "../tickets/ticket-list";
import { shortSnoozedText, sortByDueTime } from "../tickets/ticket-texts";
import type { ConsoleStore } from "./console-store";
import { t } from "./texts";

export const VISIBLE_LIST_INTERVAL_MS = 5_000;

interface TicketRowsProps {
  store: ConsoleStore;
  view: "snoozed" | "queue";
  tickets: PolledTickets;
  query: string;
}

export function TicketRows({ store, view, tickets, query }: TicketRowsProps) {
  const { list, hasFailed, loadMore } = tickets;
  const matching = (list?.conversations ?? []).filter((state) => matchesSearch(state, query));
  const states = store.sortsByDueTime
    ? sortByDueTime(matching, (state) => state.dueTimes)
    : matching;
  return (
    <nav class="chat-list" aria-label={t(`list.${view}`)} aria-busy={!list && !hasFailed}>
      {hasFailed && <p class="empty-list muted">{t("listFailed")}</p>}
      {list && !hasFailed && states.length === 0 && (
        <p class="empty-list muted">{query ? t("nothingFound") : t(`emptyList.${view}`)}</p>
      )}
      <ul>
        {states.map((state) => (
          <TicketRow key={state.conversationId} store={store} state={state} />
        ))}
      </ul>
      {list?.hasMore && (
        <Button class="secondary show-more" onClick={loadMore}>
          {t("showMore")}
        </Button>
      )}
    </nav>
  );
}

function matchesSearch(state: ConversationState, query: string): boolean {
  const { visitor, conversationId, reference = "", preview = "", tags = [] } = state;
  return [visitorDisplayName(visitor, conversationId), reference, preview, ...tags].some((text) =>
    text.toLocaleLowerCase().includes(query.trim().toLocaleLowerCase()),
  );
}

function TicketRow({ store, state }: { store: ConsoleStore; state: ConversationState }) {
  const { conversationId, snoozed } = state;
  const now = store.serverTimeMs();
  const waitedMs = now - parseTimestampMs(state.waitingSince, now);
  const assignee = snoozed?.assignee?.id === store.me.id ? undefined : snoozed?.assignee;
  const label = snoozed ? assignee && agentName(assignee) : store.queueTitle(state.queue);
  const content = (
    <>
      <Avatar name={state.visitor?.name} />
      <span class="chat-name truncated">{visitorDisplayName(state.visitor, conversationId)}</span>
      <span class="chat-time">
        {snoozed
          ? shortSnoozedText(snoozed, now)
          : t("waitingFor", { time: shortWaitText(waitedMs) })}
      </span>
      <span class="chat-preview truncated" dir="auto">
        {state.preview || state.reference}
      </span>
      {label && (
        <span class="chat-badges">
          <span class="badge">{label}</span>
        </span>
      )}
      <span class="ticket-badges">
        <DueBadge store={store} dueTime={state.dueTimes?.[0]} />
        <PriorityBadge store={store} minutes={state.extraPriorityMinutes} />
      </span>
    </>
  );
  // An agent may read a live chat only after picking it.
  const isReadable = snoozed || store.isSupervisor || state.phase === "CONVERSATION_PHASE_INBOX";
  return (
    <li class={snoozed ? undefined : "pickable"}>
      <button
        type="button"
        class="chat-row"
        disabled={!isReadable}
        aria-current={conversationId === store.selectedChatId}
        onClick={() => store.openConversation(conversationId, state.headSeq ?? 0)}
      >
        {content}
      </button>
      {!snoozed && <Button onClick={() => void store.pickChat(conversationId)}>{t("pick")}</Button>}
    </li>
  );
}
