// Finds a conversation's running call in its events, so that every tab and colleague agrees.

import type { ConversationEvent } from "@frontdesk/client/staff";

export function findOpenCall(events: readonly ConversationEvent[]) {
  const offer = events.findLast(({ activity }) => activity?.kind === "call_offered");
  const id = offer?.activity?.data?.call_id;
  const has = (kind: string) =>
    events.some(({ activity }) => activity?.kind === kind && activity.data?.call_id === id);
  if (!offer || !id || has("call_ended")) return undefined;
  return { agent: offer.by, hasStarted: has("call_started") };
}
