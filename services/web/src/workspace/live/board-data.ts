// Prepares the board's numbers and lists for its tables. Pure.

import {
  type AgentStatus,
  type BoardAgent,
  type BoardPush,
  type BoardQueue,
  type ConversationState,
  parseTimestampMs,
} from "@frontdesk/client/staff";
import { visitorDisplayName } from "../store/staff-chat";
import { type TicketPages, ticketCountText } from "../tickets/ticket-list";
import { getDueMs } from "../tickets/ticket-texts";

/** Selects the listed conversations. */
export interface ConversationFilter {
  /** Matches the visitor's name, the agent's name, a tag or the queue. */
  text: string;
  queue: string;
  agentId: string;
  state: "any" | "waiting" | "assigned" | "alarmed";
}

export const NO_FILTER: ConversationFilter = { text: "", queue: "", agentId: "", state: "any" };

export interface SiteTotals {
  waiting: number;
  assigned: number;
  /** Since when the first visitor has been waiting, in milliseconds since 1970. */
  longestWaitStartMs: number | undefined;
  agentsOnline: number;
  arrivals: number;
  abandoned: number;
}

export function calculateSiteTotals(board: BoardPush): SiteTotals {
  const queues = board.queues ?? [];
  const sum = (getNumber: (queue: BoardQueue) => number | undefined) =>
    queues.reduce((total, queue) => total + (getNumber(queue) ?? 0), 0);
  const waitStarts = queues.flatMap((queue) => getLongestWaitStartMs(queue) ?? []);
  return {
    waiting: sum((queue) => queue.state?.waiting),
    assigned: sum((queue) => queue.assigned),
    longestWaitStartMs: waitStarts.length > 0 ? Math.min(...waitStarts) : undefined,
    // Agents can serve several queues, so the queues' numbers cannot be added up.
    agentsOnline: (board.agents ?? []).filter(
      (agent) => getAgentStatus(agent) === "AGENT_STATUS_ONLINE",
    ).length,
    arrivals: sum((queue) => queue.arrivals),
    abandoned: sum((queue) => queue.abandoned),
  };
}

/** Since when a queue's first visitor has been waiting, in milliseconds since 1970. */
export function getLongestWaitStartMs({ state }: BoardQueue): number | undefined {
  return state?.longestWaitSince === undefined
    ? undefined
    : parseTimestampMs(state.longestWaitSince, 0);
}

function getAgentStatus(agent: BoardAgent): AgentStatus {
  return agent.state?.status ?? "AGENT_STATUS_OFFLINE";
}

const AGENT_STATUS_ORDER: Record<AgentStatus, number> = {
  AGENT_STATUS_ONLINE: 0,
  AGENT_STATUS_BUSY: 1,
  AGENT_STATUS_AWAY: 2,
  AGENT_STATUS_OFFLINE: 3,
};

/** Online agents come first; within a status, agents are sorted by name. */
export function sortAgentsByStatus(board: BoardPush): BoardAgent[] {
  const nameOf = (agent: BoardAgent) => agent.state?.agent?.name ?? "";
  // Statuses of newer servers come last.
  const orderOf = (agent: BoardAgent) => AGENT_STATUS_ORDER[getAgentStatus(agent)] ?? 4;
  return [...(board.agents ?? [])].sort(
    (a, b) => orderOf(a) - orderOf(b) || nameOf(a).localeCompare(nameOf(b)),
  );
}

/** The conversations that match the filter, in the server's order. */
export function filterConversations(
  board: BoardPush,
  filter: ConversationFilter,
): ConversationState[] {
  const lowerCaseQuery = filter.text.trim().toLocaleLowerCase();
  return (board.conversations ?? []).filter(
    (conversation) =>
      (!filter.queue || conversation.queue === filter.queue) &&
      (!filter.agentId || hasStaffParticipant(conversation, filter.agentId)) &&
      matchesStateFilter(conversation, filter.state) &&
      (!lowerCaseQuery ||
        getSearchableTexts(conversation).some((text) =>
          text.toLocaleLowerCase().includes(lowerCaseQuery),
        )),
  );
}

function hasStaffParticipant(conversation: ConversationState, agentId: string): boolean {
  return [conversation.agent, ...(conversation.guests ?? [])].some(
    (participant) => participant?.id === agentId,
  );
}

function matchesStateFilter(
  conversation: ConversationState,
  stateFilter: ConversationFilter["state"],
): boolean {
  const assigned = conversation.phase === "CONVERSATION_PHASE_ASSIGNED";
  if (stateFilter === "assigned") return assigned;
  if (stateFilter === "waiting") return !assigned;
  return (
    stateFilter === "any" || Boolean(conversation.alarms?.length || conversation.flaggedByRule)
  );
}

function getSearchableTexts(conversation: ConversationState): string[] {
  const { visitor, agent, queue = "", tags = [], language = "" } = conversation;
  return [
    visitorDisplayName(visitor, conversation.conversationId),
    agent?.name ?? "",
    queue,
    language,
    ...tags,
  ];
}

/** The number of snoozed conversations, in one queue or in all. The list may be only a beginning. */
export function snoozedCountText(snoozed: TicketPages | undefined, queue?: string): string {
  if (!snoozed) return "–";
  const states = snoozed.conversations.filter(
    (state) => queue === undefined || state.queue === queue,
  );
  return ticketCountText(states.length, snoozed.hasMore);
}

export function overdueCountText(due: TicketPages | undefined, now: number): string {
  if (!due) return "–";
  const { length } = due.conversations.filter((state) => getDueMs(state.dueTimes?.[0]) <= now);
  return ticketCountText(length, due.hasMore && length === due.conversations.length);
}

/** A share in per cent: "93 %". */
export function formatPercent(share: number | undefined, language: string): string {
  if (share === undefined) return "–";
  const format = new Intl.NumberFormat(language, { style: "percent", maximumFractionDigits: 0 });
  return format.format(share);
}
