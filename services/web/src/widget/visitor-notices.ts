// Notices for the visitor: events of the conversation, and the expected waiting time. Pure.

import {
  type ClosedReason,
  type ConversationEvent,
  parseDurationMs,
  parseTimestampMs,
  type QueuePosition,
} from "@frontdesk/client";
import { filledStars, formatFutureTime } from "../ui/format";
import { fillPlaceholders, type WidgetTexts } from "./widget-texts";

/** For these reasons the form below shows the explanation. */
const UNSERVED_REASONS: readonly ClosedReason[] = [
  "CLOSED_REASON_OUT_OF_HOURS",
  "CLOSED_REASON_QUEUE_FULL",
  "CLOSED_REASON_WAITED_TOO_LONG",
];

/** The notice for an event; undefined when there is none. */
export function visitorNoticeText(
  event: ConversationEvent,
  texts: WidgetTexts,
): string | undefined {
  const nameOf = (participant: { name?: string } | undefined) => ({
    name: participant?.name || texts.unnamedAgent,
  });
  if (event.assigned) return fillPlaceholders(texts.agentJoined, nameOf(event.assigned.agent));
  if (event.guestJoined)
    return fillPlaceholders(texts.agentJoined, nameOf(event.guestJoined.agent));
  if (event.guestLeft) return fillPlaceholders(texts.agentLeft, nameOf(event.guestLeft.agent));
  if (event.released) {
    // When another agent takes over, that agent's assignment follows at once.
    const replaced = event.released.reason === "RELEASED_REASON_TAKEN_OVER";
    return fillPlaceholders(
      replaced ? texts.agentLeft : texts.agentLeftFindingAnother,
      nameOf(event.released.agent),
    );
  }
  if (event.reopened) return texts.chatReopened;
  if (event.rated) return `${filledStars(event.rated.score ?? 0)} ${texts.ratingThanks}`;
  if (event.contactProvided) {
    const { email, phone } = event.contactProvided;
    return fillPlaceholders(texts.contactThanks, { address: email || phone || "" });
  }
  return event.closed ? chatEndedText(event, texts) : undefined;
}

function chatEndedText(event: ConversationEvent, texts: WidgetTexts): string | undefined {
  const reason = event.closed?.reason;
  if (reason === "CLOSED_REASON_BY_VISITOR") return texts.endedByYou;
  if (reason === "CLOSED_REASON_VISITOR_LOST") return texts.endedWhileAway;
  if (reason === "CLOSED_REASON_BY_AGENT") {
    return fillPlaceholders(texts.endedByAgent, { name: event.by?.name || texts.unnamedAgent });
  }
  return reason && UNSERVED_REASONS.includes(reason) ? undefined : texts.endedBySystem;
}

/** The expected waiting time, as far as it is known. */
export function expectedWaitText(
  queuePosition: QueuePosition | undefined,
  texts: WidgetTexts,
  language: string,
  now = Date.now(),
): string {
  const opensAt = parseTimestampMs(queuePosition?.opensAt, -1);
  if (opensAt > now)
    return fillPlaceholders(texts.openingTime, { when: formatFutureTime(opensAt, language, now) });
  if (queuePosition && !queuePosition.hasAgentsOnline) return texts.noAgentOnline;
  const waitMs = parseDurationMs(queuePosition?.estimatedWait, -1);
  return waitMs < 0
    ? texts.connectingYou
    : waitRangeText(waitMs, queuePosition?.estimatedWaitP90, texts);
}

function waitRangeText(waitMs: number, upperWait: string | undefined, texts: WidgetTexts): string {
  const minutes = Math.round(waitMs / 60_000);
  const to = Math.round(parseDurationMs(upperWait, waitMs) / 60_000);
  if (to > minutes) return fillPlaceholders(texts.waitRange, { from: Math.max(1, minutes), to });
  return minutes < 1 ? texts.waitUnderMinute : fillPlaceholders(texts.waitMinutes, { minutes });
}
