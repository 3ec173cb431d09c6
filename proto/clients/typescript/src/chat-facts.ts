// Derives the state of a chat from the server's summaries and from the events. Pure.

import type { ChatState } from "./chat-types.js";
import type {
  ConversationEvent,
  ConversationPhase,
  ConversationState,
  Snoozed,
} from "./generated/schema.js";

/** A change of the members of `ChatState` that are not computed from others. */
export type ChatFacts = Partial<Omit<ChatState, "events" | "unread" | "loaded">>;

const PHASES: Partial<Record<ConversationPhase, ChatState["phase"]>> = {
  CONVERSATION_PHASE_ASSIGNED: "assigned",
  CONVERSATION_PHASE_INBOX: "inbox",
  CONVERSATION_PHASE_SNOOZED: "snoozed",
  CONVERSATION_PHASE_RESOLVED: "resolved",
};

function snoozedFacts({ assignee, wakesOn }: Snoozed): ChatFacts {
  const customerState = wakesOn === "WAKES_ON_REPLY" ? "your-turn" : "in-progress";
  return { phase: "snoozed", customerState, agent: assignee, queuePosition: undefined };
}

export function factsOfSummary(summary: ConversationState): ChatFacts {
  const phase = (summary.phase && PHASES[summary.phase]) ?? "waiting";
  const { queue, agent, queuePosition, snoozed } = summary;
  return {
    phase,
    queue,
    assignee: summary.assignee,
    customerState: phase === "resolved" ? "resolved" : "in-progress",
    // A summary can lack the position that a push has already brought.
    ...((queuePosition || phase !== "waiting") && { queuePosition }),
    // The summary of a resolved chat does not name its last agent.
    ...(phase !== "resolved" && { agent }),
    ...(snoozed && snoozedFacts(snoozed)),
  };
}

/** The facts that a summary also contains. An event that is older than the summary skips them. */
export function summaryFactsOfEvent({ queued, assigned, ...event }: ConversationEvent): ChatFacts {
  const open = { customerState: "in-progress", agent: undefined } as const;
  if (queued) return { ...open, phase: "waiting", queue: queued.queue };
  if (assigned) {
    const { agent } = assigned;
    return { ...open, phase: "assigned", agent, assignee: agent, queuePosition: undefined };
  }
  if (event.movedToInbox)
    return { ...open, phase: "inbox", queue: event.movedToInbox.queue, queuePosition: undefined };
  if (event.assigneeChanged) return { assignee: event.assigneeChanged.assignee };
  if (event.queueChanged) return { queue: event.queueChanged.queue };
  if (event.released && event.released.reason !== "RELEASED_REASON_AGENT_LOST")
    return { ...open, phase: "waiting", assignee: undefined };
  if (event.snoozed) return snoozedFacts(event.snoozed);
  if (event.resolved)
    return { phase: "resolved", customerState: "resolved", queuePosition: undefined };
  return event.released || event.reopened ? { ...open, phase: "waiting" } : {};
}

/** The facts that only events contain. */
export function otherFactsOfEvent(event: ConversationEvent): ChatFacts {
  if (event.contactRequested) return { contactRequest: event.contactRequested };
  if (event.contactProvided) return { contactRequest: undefined, contact: event.contactProvided };
  if (event.assigned) return { contactRequest: undefined };
  if (event.rated) return { rating: event.rated.score };
  if (event.resolved) return { outcome: event.resolved.outcome };
  if (event.queued || event.movedToInbox) return { outcome: undefined };
  return event.reopened ? { contactRequest: undefined, rating: undefined } : {};
}

/** Only the newest question is open. `open` is the one before this event. */
export function questionFactsOfEvent(
  event: ConversationEvent,
  open: ChatFacts["question"],
): ChatFacts {
  const { ask, answer } = event.message ?? {};
  if (event.assistantAsked) return { question: undefined, inQuickReplies: true };
  if (event.assistantHandedOver) return { inQuickReplies: false };
  if (ask)
    return {
      question: { ...ask, seq: event.seq },
      ...(ask.beforeQueue && { inQuickReplies: true }),
    };
  if (answer || (open && event.messageRemoved?.seq === open.seq)) return { question: undefined };
  if (event.resolved || event.reopened) return { question: undefined, inQuickReplies: false };
  const hasLeft = event.movedToInbox?.reason === "QUEUED_REASON_VISITOR_LEFT";
  if (!event.assigned && !hasLeft && event.queued?.reason !== "QUEUED_REASON_QUICK_REPLIES")
    return {};
  return {
    question: open?.kind === "QUESTION_KIND_CHOICE" ? undefined : open,
    inQuickReplies: false,
  };
}

/** The id of the agent who must answer now. */
export function workingAgentId({ phase, agent, assignee }: ChatState): string | undefined {
  if (phase === "inbox") return assignee?.id;
  return phase === "assigned" ? agent?.id : undefined;
}
