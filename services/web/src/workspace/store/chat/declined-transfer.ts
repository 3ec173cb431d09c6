// Tells the refusal of a transfer from that of an ordinary offer. Pure.

import type { ConversationEvent } from "@frontdesk/client/staff";

/** The transfer that `event` declines, if it does. */
export function findDeclinedTransfer(
  events: readonly ConversationEvent[],
  event: ConversationEvent,
): ConversationEvent | undefined {
  if (event.offerEnded?.outcome !== "OFFER_OUTCOME_DECLINED") return undefined;
  const last = events.findLast(
    (one) =>
      one.seq < event.seq &&
      (one.transferred ?? one.assigned ?? one.transferReturned ?? one.movedToInbox ?? one.resolved),
  );
  // A transfer that nobody takes is offered to its author again.
  return last?.transferred && last.by?.id !== event.offerEnded.agent?.id ? last : undefined;
}
