/**
 * The client for agents, supervisors and bots. Most programs need only `Agent`. `ChatClient` is the
 * layer below it, for programs that keep their own model of conversations.
 *
 * @module @frontdesk/client/staff
 */

export { Agent, type AgentLogin, type AgentOptions, type AgentSnapshot } from "./agent.js";
export { AgentChat } from "./agent-chat.js";
export type * from "./connection/chat-client-types.js";
export { isMessageRequest, type OutboxEntry, type OutboxRequest } from "./connection/outbox.js";
export { OutboxStore } from "./connection/outbox-store.js";
export { retryDelayMs } from "./connection/reconnect-policy.js";
export { ChatClient } from "./connection/staff-chat-client.js";
export { ConnectionLostError } from "./errors.js";
export { FileTransfer } from "./http/file-transfer.js";
export { fetchJson, requestStaffToken } from "./http/http-api.js";
export { createRandomId } from "./ids.js";
export * from "./index.js";
export { JsonStore } from "./storage.js";
export { findMissingFields, findPriority, type ParkOptions, type TicketView } from "./tickets.js";
export type * from "./wire/client-requests.js";
export type { DueTime, Target } from "./wire/event-decoders.js";
export type {
  AgentStatus,
  EventPush,
  InvitationPush,
  MentionPush,
  OfferPush,
  ReadReceiptPush,
  ServerFrame,
  Token,
  TypingPush,
} from "./wire/frame-decoders.js";
export type {
  AgentState,
  BoardAgent,
  BoardPush,
  BoardQueue,
  FieldDefinition,
  Macro,
  NamedPriority,
  Team,
  TicketList,
} from "./wire/staff-decoders.js";
