// Arranges a conversation and its linked ones as one thread, in which events in a row fold into one
// line. Pure.

import type { ConversationEvent, OutboxEntry, Participant } from "@frontdesk/client/staff";
import {
  arrangeThreadLines,
  createThreadLines,
  type DayLine,
  type MessageLine,
  type ThreadLine,
} from "../../ui/thread-lines";
import { readOriginal } from "../copilot/chat-facts";
import type { StaffChat } from "../store/staff-chat";
import { getEmailOutcome } from "../tickets/email-status";
import { isShownAsNotice } from "./staff-notices";

export interface EventGroup {
  kind: "events";
  key: string;
  events: ConversationEvent[];
  /** The event that stands for the group while it is folded. */
  headline: ConversationEvent;
}

export type ThreadItem = DayLine | MessageLine | EventGroup;

/** The first chat is the shown one. The others add only what people wrote. */
export function createThreadItems(
  chats: readonly StaffChat[],
  outboxEntries: readonly OutboxEntry[],
  me: Participant,
): ThreadItem[] {
  const lines = chats.flatMap((chat, index) =>
    createThreadLines({
      events: chat.events.filter((event) => !readOriginal(chat, event)),
      outboxEntries:
        index === 0
          ? outboxEntries.filter(
              ({ id, status }) => status === "failed" || !id.startsWith("original:"),
            )
          : [],
      me,
      peerReadSeq: chat.visitorReadSeq,
      isShownAsNotice: (event) =>
        (index === 0 || standsOut(event)) && isShownAsNotice(event, chat.findEvent(event.seq - 1)),
    }).flatMap((line) => (line.kind === "day" ? [] : { ...line, key: chat.id + line.key })),
  );
  // The mark of an import belongs to the start, and not to the day of the import.
  const [importMark, ...laterMarks] = lines.filter(
    (line) => line.event?.activity?.kind === "imported",
  );
  if (importMark) importMark.timeMs = lines[0]?.timeMs ?? 0;
  if (chats.length > 1 || importMark) lines.sort((a, b) => a.timeMs - b.timeMs);
  return foldEvents(arrangeThreadLines(lines.filter((line) => !laterMarks.includes(line))));
}

/** A person's words, the shop's answer to an action and a lost email never fold. */
export function standsOut(event: ConversationEvent): boolean {
  const { rated, contactProvided, transferred, agentInvited } = event;
  return (
    Boolean(rated ?? contactProvided?.text ?? (transferred ?? agentInvited)?.note) ||
    event.assigneeChanged?.reason !== undefined ||
    findCopyPartner(event) !== undefined ||
    (event.activity?.kind === "imported" && Boolean(event.activity.data?.number)) ||
    event.activity?.kind === "channel_flood" ||
    event.activity?.kind === "call_ended" ||
    (event.activity?.kind === "assistant_action" &&
      Boolean(event.activity.data?.result ?? event.activity.data?.error)) ||
    getEmailOutcome(event) === "failed"
  );
}

/** The other conversation of a split, or of a change of the customer. */
export function findCopyPartner({ activity }: ConversationEvent): string | undefined {
  return /^(split|moved)_/.test(activity?.kind ?? "") ? activity?.data?.conversation_id : undefined;
}

function changesState(event: ConversationEvent): boolean {
  const handOver = event.assigned ?? event.assigneeChanged ?? event.transferred;
  const move = event.queued ?? event.movedToInbox;
  return Boolean(handOver ?? move ?? event.resolved ?? event.reopened ?? event.snoozed);
}

function foldEvents(lines: ThreadLine[]): ThreadItem[] {
  const items: ThreadItem[] = [];
  for (const line of lines) {
    const last = items.at(-1);
    if (line.kind !== "notice") items.push(line);
    else if (last?.kind !== "events" || standsOut(last.headline) || standsOut(line.event))
      items.push({ kind: "events", key: line.key, events: [line.event], headline: line.event });
    else {
      last.events.push(line.event);
      if (changesState(line.event) || !changesState(last.headline)) last.headline = line.event;
    }
  }
  return items;
}
