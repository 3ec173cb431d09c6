// The table of waiting and assigned conversations, with a filter. A click opens a conversation
// beside it.

import type { BoardPush, ConversationState } from "@frontdesk/client/staff";
import { parseTimestampMs } from "@frontdesk/client/staff";
import { Button } from "../../ui/buttons";
import { formatTimeOfDay } from "../../ui/format";
import { SearchIcon } from "../../ui/icons";
import { useCurrentTime } from "../../ui/observable-store";
import { agentName } from "../agents/agent-name";
import { formatWaitingTime } from "../durations";
import { PAGE_LANGUAGE } from "../page-language";
import { AlarmBadges, RuleFlagBadge } from "../thread/alarm-badges";
import { languageName } from "../thread/staff-notices";
import { PriorityBadge } from "../tickets/ticket-badges";
import { type ConversationFilter, filterConversations, NO_FILTER } from "./board-data";
import type { BoardStore } from "./board-store";
import { BoardTable } from "./board-table";
import { t } from "./texts";
import { WatchableRow } from "./watchable-row";

interface ConversationTableProps {
  store: BoardStore;
  board: BoardPush;
}

const CONVERSATION_COLUMNS = [
  t("visitor"),
  t("queue"),
  t("state"),
  t("waitingFor"),
  t("started"),
  t("alarmsAndTags"),
];

export function ConversationTable({ store, board }: ConversationTableProps) {
  useCurrentTime(1_000);
  const hasNoConversations = (board.conversations?.length ?? 0) === 0;
  return (
    <BoardTable
      name="conversations"
      title={t("conversations")}
      columns={CONVERSATION_COLUMNS}
      emptyText={hasNoConversations ? t("noConversations") : t("noMatch")}
      rows={filterConversations(board, store.filter).map((conversation) => (
        <ConversationRow key={conversation.conversationId} store={store} state={conversation} />
      ))}
      headerTools={<ConversationFilterBar store={store} board={board} />}
      footerText={board.hasMoreConversations && t("onlyLongest")}
    />
  );
}

const STATE_FILTER_NAMES: Record<ConversationFilter["state"], string> = {
  any: t("allStates"),
  waiting: t("waiting"),
  assigned: t("withAgents"),
  alarmed: t("withAlarm"),
};

function ConversationFilterBar({ store, board }: ConversationTableProps) {
  const { filter } = store;
  const agent = board.agents?.find((agent) => agent.state?.agent?.id === filter.agentId);
  const queues = (board.queues ?? []).flatMap((queue) => queue.state?.queue ?? []);
  return (
    <search class="conversation-filter">
      <div class="search-field icon-field">
        <SearchIcon />
        <input
          type="search"
          aria-label={t("search")}
          placeholder={t("searchExamples")}
          value={filter.text}
          onInput={(event) => store.updateFilter({ text: event.currentTarget.value })}
        />
      </div>
      <select
        aria-label={t("queue")}
        value={filter.queue}
        onChange={(event) => store.updateFilter({ queue: event.currentTarget.value })}
      >
        <option value="">{t("allQueues")}</option>
        {queues.map((queue) => (
          <option key={queue} value={queue}>
            {store.queueTitle(queue)}
          </option>
        ))}
      </select>
      <select
        aria-label={t("state")}
        value={filter.state}
        onChange={(event) =>
          store.updateFilter({ state: event.currentTarget.value as ConversationFilter["state"] })
        }
      >
        {Object.entries(STATE_FILTER_NAMES).map(([state, name]) => (
          <option key={state} value={state}>
            {name}
          </option>
        ))}
      </select>
      {filter.agentId && (
        <Button onClick={() => store.updateFilter(NO_FILTER)}>
          {t("onlyAgent", { name: agentName(agent?.state?.agent) })}
        </Button>
      )}
    </search>
  );
}

function ConversationRow({ store, state }: { store: BoardStore; state: ConversationState }) {
  const startedAtMs = parseTimestampMs(state.startedAt, 0);
  const isWaiting = state.phase !== "CONVERSATION_PHASE_ASSIGNED";
  const waitingSinceMs = isWaiting ? parseTimestampMs(state.waitingSince, startedAtMs) : 0;
  const { alarms = [], extraPriorityMinutes = 0, tags = [] } = state;
  return (
    <WatchableRow
      store={store}
      state={state}
      nameDetails={state.language && <small class="muted">{languageName(state.language)}</small>}
    >
      <td>{store.queueTitle(state.queue)}</td>
      <td>{conversationStateText(state)}</td>
      <td>{waitingSinceMs > 0 ? formatWaitingTime(store.serverTimeMs() - waitingSinceMs) : "–"}</td>
      <td>{startedAtMs > 0 ? formatTimeOfDay(startedAtMs, PAGE_LANGUAGE) : "–"}</td>
      <td class="badge-cell">
        <AlarmBadges alarms={alarms} />
        <RuleFlagBadge rule={state.flaggedByRule} />
        <PriorityBadge store={store} minutes={extraPriorityMinutes} />
        {tags.map((tag) => (
          <span key={tag} class="badge">
            {tag}
          </span>
        ))}
      </td>
    </WatchableRow>
  );
}

function conversationStateText(state: ConversationState): string {
  if (state.inQuickReplies) return t("stateQuickReplies");
  const position = state.queuePosition?.position ?? 0;
  if (state.phase === "CONVERSATION_PHASE_WAITING")
    return position > 0 ? t("stateWaitingAt", { position }) : t("stateWaiting");
  if (state.phase === "CONVERSATION_PHASE_OFFERED") return t("stateOffered");
  const guests = state.guests?.length ?? 0;
  const name = agentName(state.agent);
  return guests > 0 ? t("agentAndGuests", { name, count: guests }) : name;
}
