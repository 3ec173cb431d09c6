/**
 * The client for visitors.
 *
 * @module @frontdesk/client
 */

export { Chat } from "./chat.js";
export type * from "./chat-types.js";
export type * from "./connection/connection-types.js";
export type { Conversation } from "./conversation.js";
export { HttpError, Refused } from "./errors.js";
export { Frontdesk } from "./frontdesk.js";
export type * from "./frontdesk-types.js";
export { type OpenedConversationLink, openConversationLink } from "./http/http-api.js";
export type { KeyValueStorage, StorageChoice } from "./storage.js";
export { parseDurationMs, parseTimestampMs } from "./times.js";
export { forgetVisitor, hasOpenChat } from "./visitor-storage.js";
export type {
  AlarmKind,
  AlarmRaisedEvent,
  Answer,
  Ask,
  Attachment,
  Choice,
  ClosedReason,
  Consent,
  ContactDetails,
  ContactRequest,
  ConversationEvent,
  Customer,
  MailOrigin,
  OfferOutcome,
  ParkedEvent,
  Participant,
  QuestionKind,
  QueuedEvent,
  QueuedReason,
  ReleasedEvent,
  TransferredEvent,
  UnservedReason,
} from "./wire/event-decoders.js";
export type {
  ConsentText,
  ConversationPhase,
  ConversationState,
  ErrorCode,
  QueuePosition,
  Welcome,
} from "./wire/frame-decoders.js";
