// Merges the events of a conversation and the entries of its outbox into a list of messages. Pure.

import type { Message } from "./chat-types.js";
import type { OutboxEntry } from "./connection/outbox.js";
import { PERSONAL_MEMBERS } from "./generated/personal-members.js";
import type { Answer, Attachment, ConversationEvent, Participant } from "./generated/schema.js";

export function isVisitor(participant: Participant | undefined): boolean {
  return participant?.kind === "PARTICIPANT_KIND_VISITOR";
}

/** A conversation has one visitor, whose id changes when they sign in. */
export function isSamePerson(
  one: Participant | undefined,
  other: Participant | undefined,
): boolean {
  return isVisitor(one) ? isVisitor(other) : one?.id === other?.id;
}

function withoutPersonalMembers(event: ConversationEvent): ConversationEvent {
  const copy: ConversationEvent & Record<string, unknown> = { ...event };
  for (const [kind, personal] of Object.entries(PERSONAL_MEMBERS)) {
    const body = copy[kind];
    if (!body) continue;
    const kept = Object.entries(body).filter(([name]) => !personal.includes(name));
    copy[kind] = Object.fromEntries(kept);
  }
  return copy;
}

/** Takes the content that `event` removes or erases out of the earlier `events`, in place. */
export function dropRemovedContent(events: ConversationEvent[], event: ConversationEvent): void {
  if (!event.messageRemoved && !event.erased) return;
  for (const [index, old] of events.entries()) {
    if (!event.erased && old.seq !== event.messageRemoved?.seq) continue;
    const marker = withoutPersonalMembers(old);
    for (const kind of ["message", "note", "replyScheduled", "whisper"] as const)
      if (old[kind]) marker[kind] = { clientMsgId: old[kind].clientMsgId ?? "" };
    // The marker still says that a failed reply was sent again, or that a scheduled one has left.
    const { source, scheduledSeq, resentSeq } = old.message ?? {};
    if (old.message) marker.message = { ...marker.message, source, scheduledSeq, resentSeq };
    if (old.rated) marker.rated = { ...old.rated, comment: "" };
    if (old.contactProvided) marker.contactProvided = { ...old.contactProvided, text: "" };
    events[index] = marker;
  }
}

export interface MessageSources {
  events: readonly ConversationEvent[];
  entries: readonly OutboxEntry[];
  me: Participant;
  peerReadSeq: number;
  /** The files of unconfirmed messages, by the message's id. An entry has only their ids. */
  pendingFiles: ReadonlyMap<string, readonly Attachment[]>;
}

export function listMessages(sources: MessageSources): Message[] {
  const { me, peerReadSeq, pendingFiles } = sources;
  const messages = new Map<string, Message>();
  for (const { seq, at, by = {}, message, note, whisper } of sources.events) {
    const body = message ?? note ?? whisper;
    if (!body) continue;
    const own = isSamePerson(by, me);
    const { clientMsgId } = body;
    const id = own && clientMsgId && !messages.has(clientMsgId) ? clientMsgId : `event ${seq}`;
    messages.set(id, {
      id,
      seq,
      timeMs: Date.parse(at),
      by,
      own,
      kind: message ? "message" : note ? "note" : "whisper",
      text: body.text ?? "",
      attachments: (message ?? note)?.attachments ?? [],
      ask: message?.ask,
      answer: message?.answer,
      status: own && seq <= peerReadSeq ? "read" : "stored",
      error: undefined,
    });
  }
  for (const { id, request, status, error, createdAt } of sources.entries) {
    const body = getMessageBody(request);
    if (!body || messages.has(id)) continue;
    messages.set(id, {
      id,
      seq: undefined,
      timeMs: createdAt,
      by: me,
      own: true,
      kind: "addNote" in request ? "note" : "whisper" in request ? "whisper" : "message",
      text: body.text ?? body.answer?.value ?? "",
      answer: body.answer as Answer | undefined,
      attachments: pendingFiles.get(id) ?? (body.attachmentIds ?? []).map((id) => ({ id })),
      status: status === "failed" ? status : status === "sent" ? "stored" : "sending",
      error,
    });
  }
  return [...messages.values()];
}

function getMessageBody(
  request: OutboxEntry["request"],
): { text?: string; attachmentIds?: string[]; answer?: { value?: string } } | undefined {
  if ("start" in request) return request.start.firstMessage;
  if ("send" in request) return request.send;
  if ("addNote" in request) return request.addNote;
  return "whisper" in request ? request.whisper : undefined;
}
