// Describes the events of a conversation for the staff. Pure.

import type {
  AlarmKind,
  ClosedReason,
  ConversationEvent,
  OfferOutcome,
  QueuedEvent,
  QueuedReason,
  ReleasedEvent,
  TransferredEvent,
} from "@frontdesk/client/staff";
import { emptyStars, filledStars } from "../ui/format";

const QUEUED_REASON_TEXTS: Record<QueuedReason, string> = {
  QUEUED_REASON_STARTED: "Waiting in",
  QUEUED_REASON_REOPENED: "Reopened; waiting in",
  QUEUED_REASON_TRANSFERRED: "Transferred to",
  QUEUED_REASON_AGENT_LOST: "The agent was disconnected; back in",
  QUEUED_REASON_OUT_OF_HOURS: "Out of hours; moved to",
  QUEUED_REASON_QUEUE_FULL: "The queue was full; moved to",
  QUEUED_REASON_WAITED_TOO_LONG: "Waited too long; moved to",
  QUEUED_REASON_CONTACT_PROVIDED: "Left contact details; waiting in",
  QUEUED_REASON_RELEASED: "Put back into",
  QUEUED_REASON_TRANSFER_RETURNED: "Nobody accepted the transfer; back in",
  QUEUED_REASON_ALARM: "Moved by an alarm to",
};

const CLOSED_REASON_TEXTS: Partial<Record<ClosedReason, string>> = {
  CLOSED_REASON_BY_VISITOR: "The visitor ended the chat",
  CLOSED_REASON_OUT_OF_HOURS: "Ended: out of hours",
  CLOSED_REASON_QUEUE_FULL: "Ended: the queue was full",
  CLOSED_REASON_WAITED_TOO_LONG: "Ended: waited too long",
  CLOSED_REASON_VISITOR_LOST: "Ended: the visitor was disconnected",
  CLOSED_REASON_ERASED: "Ended: the messages were erased",
};

const OFFER_OUTCOME_TEXTS: Record<OfferOutcome, string> = {
  OFFER_OUTCOME_DECLINED: "declined",
  OFFER_OUTCOME_EXPIRED: "did not answer",
  OFFER_OUTCOME_WITHDRAWN: "could not answer the offer",
};

/** Short names of alarms for badges. */
const ALARM_NAMES: Record<AlarmKind, string> = {
  ALARM_KIND_ANSWER_OVERDUE: "Late",
  ALARM_KIND_LONG_WAIT: "Long wait",
  ALARM_KIND_UNANSWERED: "Unanswered",
  ALARM_KIND_ABANDONED: "Abandoned",
  ALARM_KIND_VISITOR_LOST: "Visitor gone",
};

/** Descriptions of alarms in one sentence. */
const ALARM_TEXTS: Record<AlarmKind, string> = {
  ALARM_KIND_ANSWER_OVERDUE: "Late: the visitor has waited longer than promised",
  ALARM_KIND_LONG_WAIT: "The visitor has waited for a long time",
  ALARM_KIND_UNANSWERED: "The visitor's message has no answer yet",
  ALARM_KIND_ABANDONED: "The visitor left before anybody answered",
  ALARM_KIND_VISITOR_LOST: "The visitor is no longer connected",
};

/** Also handles alarms of newer servers. */
export function alarmName(kind: AlarmKind): string {
  return ALARM_NAMES[kind] ?? "Alarm";
}

/** Also handles alarms of newer servers. */
export function alarmText(kind: AlarmKind): string {
  return ALARM_TEXTS[kind] ?? "An alarm";
}

/** "tax 3, german 1". */
export function skillsText(skills: Record<string, number>): string {
  return Object.entries(skills)
    .map(([name, level]) => `${name} ${level}`)
    .join(", ");
}

/** "+10 min" or "−5 min". */
export function signedMinutesText(minutes: number): string {
  return `${minutes < 0 ? "−" : "+"}${Math.abs(minutes)} min`;
}

/** Describes an event that is not a message. */
export function staffNoticeText(event: ConversationEvent): string {
  return (
    lifecycleEventText(event) ??
    assignmentEventText(event) ??
    collaborationEventText(event) ??
    tagsOrContactEventText(event) ??
    "Unknown event"
  );
}

/** Start, end and rating of the conversation. */
function lifecycleEventText(event: ConversationEvent): string | undefined {
  if (event.started) return `${event.by?.name || "The visitor"} started the chat`;
  if (event.closed) {
    const text = event.closed.reason && CLOSED_REASON_TEXTS[event.closed.reason];
    return text ?? `${event.by?.name || "The agent"} ended the chat`;
  }
  // `by` may still have a name that the visitor has typed.
  if (event.customerIdentified)
    return `${event.customerIdentified.customer?.name || "The visitor"} is signed in`;
  if (event.erased) return "The messages were erased";
  if (event.reopened) return "The visitor reopened the chat";
  if (event.rated) {
    const { score = 0, comment } = event.rated;
    const quotedComment = comment ? ` “${comment}”` : "";
    return `Rated ${filledStars(score)}${emptyStars(score)}${quotedComment}`;
  }
  return undefined;
}

/** Assignments and offers. */
function assignmentEventText(event: ConversationEvent): string | undefined {
  if (event.queued) return queuedEventText(event.queued);
  if (event.assigned) return `${event.assigned.agent?.name || "An agent"} took the chat`;
  if (event.released) return releasedEventText(event.released, event.by?.name);
  if (event.offerEnded) {
    const { agent, outcome, reason } = event.offerEnded;
    const outcomeText = (outcome && OFFER_OUTCOME_TEXTS[outcome]) ?? "did not accept";
    return `${agent?.name || "An agent"} ${outcomeText}${reason ? ` (${reason})` : ""}`;
  }
  if (event.transferred) return transferredEventText(event.transferred);
  if (event.transferReturned) {
    const agentName = event.transferReturned.toAgent?.name;
    return `Nobody accepted the transfer: ${agentName ? `it goes back to ${agentName}` : "it goes back"}`;
  }
  return undefined;
}

function queuedEventText({ queue, reason }: QueuedEvent): string {
  return `${(reason && QUEUED_REASON_TEXTS[reason]) ?? "Waiting in"} ${queue ?? "the queue"}`;
}

function releasedEventText({ agent, reason }: ReleasedEvent, by: string | undefined): string {
  const name = agent?.name || "the agent";
  const supervisor = by || "A supervisor";
  if (reason === "RELEASED_REASON_TAKEN_OVER")
    return `${supervisor} took the chat over from ${name}`;
  if (reason === "RELEASED_REASON_FORCED") return `${supervisor} took the chat from ${name}`;
  return `${agent?.name || "The agent"} left`;
}

function transferredEventText({
  toAgent,
  toQueue,
  toSkills,
  note,
  warm,
}: TransferredEvent): string {
  const skills = toSkills && Object.keys(toSkills).length > 0 ? skillsText(toSkills) : undefined;
  const bySkill = skills && `an agent with ${skills}`;
  const recipient = toAgent?.name || bySkill || toQueue || "someone else";
  const introduction = warm ? ", with an introduction" : "";
  return `Transferred to ${recipient}${introduction}${note ? `: ${note}` : ""}`;
}

/** Guests, invitations and supervision. */
function collaborationEventText(event: ConversationEvent): string | undefined {
  const by = event.by?.name || "A colleague";
  if (event.agentInvited) {
    const { agent, note } = event.agentInvited;
    return `${by} asked ${agent?.name || "a colleague"} to join${note ? `: ${note}` : ""}`;
  }
  if (event.guestJoined) return `${event.guestJoined.agent?.name || "A colleague"} joined`;
  if (event.guestLeft) {
    const name = event.guestLeft.agent?.name || "A colleague";
    return event.guestLeft.dismissed ? `${by} removed ${name}` : `${name} left`;
  }
  if (event.priorityChanged) {
    const { extraPriorityMinutes = 0 } = event.priorityChanged;
    return extraPriorityMinutes === 0
      ? "Normal priority"
      : `Priority ${signedMinutesText(extraPriorityMinutes)}`;
  }
  if (event.alarmRaised?.kind) return alarmText(event.alarmRaised.kind);
  return undefined;
}

/** Tags and contact details. */
function tagsOrContactEventText(event: ConversationEvent): string | undefined {
  if (event.tagsChanged) return `Tags: ${event.tagsChanged.tags?.join(", ") || "none"}`;
  if (event.contactRequested) return "The visitor was asked for contact details";
  if (event.contactProvided) {
    const { email, phone, text } = event.contactProvided;
    const contactDetails = [email, phone, text && `“${text}”`].filter(Boolean);
    return `Contact details: ${contactDetails.join(", ")}`;
  }
  return undefined;
}
