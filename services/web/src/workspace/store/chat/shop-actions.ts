// Finds the changes that the assistant has made in the shop, or is about to make. Pure.

import type { ConversationEvent } from "@frontdesk/client/staff";

/** Only a read inside a turn has an id, and such a read was never pending. */
function endsPendingAction({ actionEnded }: ConversationEvent): boolean {
  return actionEnded !== undefined && !actionEnded.clientMsgId;
}

export function listFinishedWrites(events: readonly ConversationEvent[] = []) {
  return events.filter(
    (event) => endsPendingAction(event) && event.actionEnded?.end === "ACTION_END_DONE",
  );
}
