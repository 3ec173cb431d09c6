// Decodes the stored outbox. Another version of the client or any other program on the site may have
// written it.

import type {
  OutboxRequest,
  OutboxRequestsByKind,
  StoredOutboxEntry,
} from "../connection/outbox.js";
import type * as schema from "../generated/schema.js";
import {
  type Decoder,
  decodeId,
  decodeString,
  decodeUint32,
  integerDecoder,
  listDecoder,
  type MemberDecoders,
  mapDecoder,
  messageDecoder,
} from "./decoder.js";
import { decodeAnswer } from "./event-decoders.js";

/** Milliseconds since 1970 within the range of `Date`. */
const decodeDateMs = integerDecoder(0, 8_640_000_000_000_000);

const messageMemberDecoders = {
  conversationId: decodeId,
  clientMsgId: decodeId,
  text: decodeString,
  attachmentIds: listDecoder(decodeId),
  previousClientMsgId: decodeString,
  answer: decodeAnswer,
} satisfies MemberDecoders<schema.SendMessageJson>;

const decodeOutboxRequests = messageDecoder({
  start: messageDecoder(
    {
      conversationId: decodeId,
      queue: decodeString,
      attributes: mapDecoder(decodeString),
      page: decodeString,
      language: decodeString,
      visitorName: decodeString,
      // The only message without a conversation id.
      firstMessage: messageDecoder(messageMemberDecoders, "clientMsgId"),
      channel: decodeString,
      consentVersion: decodeString,
      timeZone: decodeString,
      invitation: messageDecoder({
        rule: decodeString,
        variant: decodeString,
      } satisfies MemberDecoders<schema.AcceptedInvitationJson>),
    } satisfies MemberDecoders<schema.StartConversationJson>,
    "conversationId",
  ),
  send: messageDecoder(messageMemberDecoders, "conversationId", "clientMsgId"),
  addNote: messageDecoder(
    {
      conversationId: decodeId,
      clientMsgId: decodeId,
      text: decodeString,
      mentionAgentIds: listDecoder(decodeString),
    } satisfies MemberDecoders<schema.AddNoteJson>,
    "conversationId",
    "clientMsgId",
    "text",
  ),
  whisper: messageDecoder(
    {
      conversationId: decodeId,
      clientMsgId: decodeId,
      text: decodeString,
    } satisfies MemberDecoders<schema.SendWhisperJson>,
    "conversationId",
    "clientMsgId",
    "text",
  ),
  rate: messageDecoder(
    {
      conversationId: decodeId,
      score: decodeUint32,
      comment: decodeString,
    } satisfies MemberDecoders<schema.RateConversationJson>,
    "conversationId",
    "score",
  ),
  reopen: messageDecoder(
    { conversationId: decodeId } satisfies MemberDecoders<schema.ReopenConversationJson>,
    "conversationId",
  ),
  mailTranscript: messageDecoder(
    {
      conversationId: decodeId,
      email: decodeString,
    } satisfies MemberDecoders<schema.MailTranscriptJson>,
    "conversationId",
  ),
  provideContact: messageDecoder(
    {
      conversationId: decodeId,
      email: decodeString,
      phone: decodeString,
      text: decodeString,
    } satisfies MemberDecoders<schema.ProvideContactJson>,
    "conversationId",
  ),
  close: messageDecoder(
    { conversationId: decodeId } satisfies MemberDecoders<schema.CloseConversationJson>,
    "conversationId",
  ),
} satisfies MemberDecoders<OutboxRequestsByKind>);

/** Exactly one request. If there are several, it is unknown which one was meant. */
const decodeOutboxRequest: Decoder<OutboxRequest> = (value) => {
  const decodedRequest = decodeOutboxRequests(value);
  return decodedRequest && Object.keys(decodedRequest).length === 1
    ? (decodedRequest as OutboxRequest)
    : undefined;
};

export const decodeStoredOutboxEntry = messageDecoder(
  {
    id: decodeId,
    conversationId: decodeId,
    order: decodeDateMs,
    createdAt: decodeDateMs,
    request: decodeOutboxRequest,
  } satisfies MemberDecoders<StoredOutboxEntry>,
  "id",
  "conversationId",
  "order",
  "createdAt",
  "request",
);
