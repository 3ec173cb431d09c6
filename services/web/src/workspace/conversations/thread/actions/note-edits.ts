// Finds the present text of a note that its author has edited. Pure.

import type { ConversationEvent } from "@frontdesk/client/staff";

/** Undefined if the event is no note, or was never edited. */
export function findEditedText(
  events: readonly ConversationEvent[],
  event: ConversationEvent | undefined,
): string | undefined {
  if (!event?.note) return undefined;
  return events.findLast(({ noteEdited }) => noteEdited?.noteSeq === event.seq)?.noteEdited?.text;
}
