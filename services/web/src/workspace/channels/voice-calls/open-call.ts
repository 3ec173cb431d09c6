// Finds a conversation's running call in its events, so that every tab and colleague agrees.

import type { ConversationEvent } from "@frontdesk/client/staff";

export function findOpenCall(events: readonly ConversationEvent[]) {
  const offer = events.findLast(
    ({ voiceCallChanged: call }) => call && !call.isAccepted && !call.endReason,
  );
  if (!offer) return undefined;

  // The end of an earlier call may be stored after this offer.
  const steps = events
    .flatMap((event) => event.voiceCallChanged ?? [])
    .filter(({ offeredAt }) => offeredAt === offer.voiceCallChanged?.offeredAt);
  if (steps.some((step) => step.endReason)) return undefined;
  return { agent: offer.by, hasStarted: steps.some((step) => step.isAccepted) };
}
