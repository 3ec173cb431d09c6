// Decodes server messages of `chat.proto` and `auth.proto`. The public types are those of
// these decoders.

import type * as schema from "../generated/schema.js";
import {
  type Decoded,
  type Decoder,
  decodeBool,
  decodeDouble,
  decodeEnumName,
  decodeId,
  decodeInt32,
  decodeString,
  decodeTimestamp,
  decodeUint32,
  type EnumName,
  listDecoder,
  type MemberDecoders,
  mapDecoder,
  messageDecoder,
} from "./decoder.js";
import { decodeConsent, decodeCustomer, decodeEvent, decodeParticipant } from "./event-decoders.js";

export type AgentStatus = EnumName<schema.AgentStatusJson>;
export type ConversationPhase = EnumName<schema.ConversationPhaseJson>;
export type ErrorCode = EnumName<schema.ErrorCodeJson>;

/** The board of a large site has several megabytes. All other batches are much smaller. */
export const MAX_BATCH_LENGTH = 16 * 1024 * 1024;

const decodeNonEmptyString: Decoder<string> = (value) => decodeString(value) || undefined;

export const decodeToken = messageDecoder(
  {
    token: decodeNonEmptyString,
    expiresAt: decodeTimestamp,
    subject: decodeParticipant,
    site: decodeString,
    browserToken: decodeString,
    customer: decodeCustomer,
    scopes: listDecoder(decodeEnumName<schema.ApiKeyScopeJson>),
  } satisfies MemberDecoders<schema.TokenJson>,
  "token",
  "expiresAt",
);
export type Token = Decoded<typeof decodeToken>;

export const decodeChallenge = messageDecoder(
  {
    challenge: decodeString,
    seed: decodeId,
    difficultyBits: decodeUint32,
    expiresAt: decodeTimestamp,
  } satisfies MemberDecoders<schema.VisitorChallengeJson>,
  "challenge",
  "seed",
);

export const decodeServerError = messageDecoder({
  code: decodeEnumName<schema.ErrorCodeJson>,
  message: decodeString,
  retryable: decodeBool,
  retryAfter: decodeString,
  reason: decodeString,
  conversationId: decodeString,
} satisfies MemberDecoders<schema.ErrorJson>);
export type ServerError = Decoded<typeof decodeServerError>;

const decodeQueuePosition = messageDecoder(
  {
    conversationId: decodeId,
    position: decodeUint32,
    estimatedWait: decodeString,
    estimatedWaitP90: decodeString,
    hasAgentsOnline: decodeBool,
    opensAt: decodeTimestamp,
  } satisfies MemberDecoders<schema.QueuePositionJson>,
  "conversationId",
);
export type QueuePosition = Decoded<typeof decodeQueuePosition>;

const decodeOfferPush = messageDecoder(
  {
    offerId: decodeId,
    conversationId: decodeId,
    queue: decodeString,
    visitor: decodeParticipant,
    expiresAt: decodeTimestamp,
    waitingSince: decodeTimestamp,
    preview: decodeString,
    language: decodeString,
    transferNote: decodeString,
  } satisfies MemberDecoders<schema.OfferPushJson>,
  "offerId",
  "conversationId",
  "expiresAt",
);
export type OfferPush = Decoded<typeof decodeOfferPush>;

const decodeConversationState = messageDecoder(
  {
    conversationId: decodeId,
    phase: decodeEnumName<schema.ConversationPhaseJson>,
    queue: decodeString,
    visitor: decodeParticipant,
    agent: decodeParticipant,
    headSeq: decodeUint32,
    startedAt: decodeTimestamp,
    lastEventAt: decodeTimestamp,
    visitorReadSeq: decodeUint32,
    agentReadSeq: decodeUint32,
    tags: listDecoder(decodeString),
    attributes: mapDecoder(decodeString),
    language: decodeString,
    queuePosition: decodeQueuePosition,
    offer: decodeOfferPush,
    guests: listDecoder(decodeParticipant),
    extraPriorityMinutes: decodeInt32,
    channel: decodeString,
    alarms: listDecoder(decodeEnumName<schema.AlarmKindJson>),
    waitingSince: decodeTimestamp,
    consent: decodeConsent,
    erased: decodeBool,
    customer: decodeCustomer,
    warnings: listDecoder(decodeString),
  } satisfies MemberDecoders<schema.ConversationStateJson>,
  "conversationId",
);
export type ConversationState = Decoded<typeof decodeConversationState>;

const decodeAgentState = messageDecoder({
  agent: decodeParticipant,
  status: decodeEnumName<schema.AgentStatusJson>,
  statusReason: decodeString,
  statusSince: decodeTimestamp,
  capacity: decodeUint32,
  usedSlots: decodeUint32,
  connectionCount: decodeUint32,
  languages: listDecoder(decodeString),
  missedOffers: decodeUint32,
} satisfies MemberDecoders<schema.AgentStateJson>);
export type AgentState = Decoded<typeof decodeAgentState>;

const decodeConsentText = messageDecoder(
  {
    version: decodeString,
    text: mapDecoder(decodeString),
    link: decodeString,
  } satisfies MemberDecoders<schema.ConsentTextJson>,
  "version",
);
export type ConsentText = Decoded<typeof decodeConsentText>;

const decodeWelcome = messageDecoder({
  sessionId: decodeString,
  participant: decodeParticipant,
  site: decodeString,
  serverTime: decodeTimestamp,
  pingInterval: decodeString,
  maxBatchBytes: decodeUint32,
  maxBatchFrames: decodeUint32,
  maxTextBytes: decodeUint32,
  tokenExpiresAt: decodeTimestamp,
  resumedConversations: listDecoder(decodeConversationState),
  agentState: decodeAgentState,
  consent: decodeConsentText,
  fileExtensions: listDecoder(decodeString),
  maxFileBytes: decodeUint32,
} satisfies MemberDecoders<schema.WelcomeJson>);
export type Welcome = Decoded<typeof decodeWelcome>;

const decodeEventPush = messageDecoder(
  { event: decodeEvent, previousSeq: decodeUint32 } satisfies MemberDecoders<schema.EventPushJson>,
  "event",
);
export type EventPush = Decoded<typeof decodeEventPush>;

const decodeTeam = messageDecoder({
  agents: listDecoder(decodeAgentState),
  queues: listDecoder(decodeString),
  skills: mapDecoder(decodeUint32),
} satisfies MemberDecoders<schema.TeamJson>);
export type Team = Decoded<typeof decodeTeam>;

const decodeBoardQueue = messageDecoder({
  state: messageDecoder({
    queue: decodeString,
    waiting: decodeUint32,
    offered: decodeUint32,
    longestWaitSince: decodeTimestamp,
    estimatedWait: decodeString,
    agentsOnline: decodeUint32,
  } satisfies MemberDecoders<schema.QueueStateJson>),
  assigned: decodeUint32,
  agentsOnline: decodeUint32,
  agentsBusy: decodeUint32,
  agentsAway: decodeUint32,
  freeSlots: decodeUint32,
  isOpen: decodeBool,
  serviceLevel: decodeDouble,
  arrivals: decodeUint32,
  served: decodeUint32,
  abandoned: decodeUint32,
} satisfies MemberDecoders<schema.BoardQueueJson>);
export type BoardQueue = Decoded<typeof decodeBoardQueue>;

const decodeBoardAgent = messageDecoder({
  state: decodeAgentState,
  conversationCount: decodeUint32,
} satisfies MemberDecoders<schema.BoardAgentJson>);
export type BoardAgent = Decoded<typeof decodeBoardAgent>;

const decodeBoardPush = messageDecoder({
  at: decodeTimestamp,
  queues: listDecoder(decodeBoardQueue),
  agents: listDecoder(decodeBoardAgent),
  conversations: listDecoder(decodeConversationState),
  hasMoreConversations: decodeBool,
} satisfies MemberDecoders<schema.BoardPushJson>);
export type BoardPush = Decoded<typeof decodeBoardPush>;

const decodeServerFrame = messageDecoder({
  id: decodeUint32,

  welcome: decodeWelcome,
  done: messageDecoder({} satisfies MemberDecoders<schema.DoneJson>),
  // An error that cannot be decoded must still count as an error.
  error: (value) => decodeServerError(value) ?? (value == null ? undefined : {}),
  sent: messageDecoder({
    conversationId: decodeString,
    clientMsgId: decodeString,
    seq: decodeUint32,
    at: decodeTimestamp,
    duplicate: decodeBool,
  } satisfies MemberDecoders<schema.SentJson>),
  conversation: decodeConversationState,
  history: messageDecoder({
    conversationId: decodeString,
    events: listDecoder(decodeEventPush),
    hasMore: decodeBool,
  } satisfies MemberDecoders<schema.HistoryJson>),
  conversationList: messageDecoder({
    conversations: listDecoder(decodeConversationState),
  } satisfies MemberDecoders<schema.ConversationListJson>),
  tokenRefreshed: messageDecoder(
    {
      token: decodeNonEmptyString,
      expiresAt: decodeTimestamp,
    } satisfies MemberDecoders<schema.TokenRefreshedJson>,
    "token",
    "expiresAt",
  ),
  team: decodeTeam,

  event: decodeEventPush,
  typing: messageDecoder(
    {
      conversationId: decodeId,
      by: decodeParticipant,
      typing: decodeBool,
    } satisfies MemberDecoders<schema.TypingPushJson>,
    "conversationId",
  ),
  readReceipt: messageDecoder(
    {
      conversationId: decodeId,
      by: decodeParticipant,
      seq: decodeUint32,
    } satisfies MemberDecoders<schema.ReadReceiptPushJson>,
    "conversationId",
  ),
  queuePosition: decodeQueuePosition,
  offer: decodeOfferPush,
  offerRemoved: messageDecoder(
    {
      offerId: decodeId,
      conversationId: decodeString,
      outcome: decodeEnumName<schema.OfferOutcomeJson>,
    } satisfies MemberDecoders<schema.OfferRemovedPushJson>,
    "offerId",
  ),
  agentState: decodeAgentState,
  ping: messageDecoder({} satisfies MemberDecoders<schema.PingJson>),
  reconnect: messageDecoder({
    reason: decodeString,
    delay: decodeString,
  } satisfies MemberDecoders<schema.ReconnectJson>),
  connectionClosing: messageDecoder({
    code: decodeUint32,
    reason: decodeString,
  } satisfies MemberDecoders<schema.ConnectionClosingJson>),
  invitation: messageDecoder(
    {
      conversationId: decodeId,
      by: decodeParticipant,
      note: decodeString,
      visitor: decodeParticipant,
      queue: decodeString,
      preview: decodeString,
      language: decodeString,
      seq: decodeUint32,
      isRepeat: decodeBool,
    } satisfies MemberDecoders<schema.InvitationPushJson>,
    "conversationId",
  ),
  mention: messageDecoder(
    {
      conversationId: decodeId,
      by: decodeParticipant,
      seq: decodeUint32,
      text: decodeString,
      isRepeat: decodeBool,
    } satisfies MemberDecoders<schema.MentionPushJson>,
    "conversationId",
  ),
  board: decodeBoardPush,
} satisfies MemberDecoders<schema.ServerFrameJson>);
/** A reply (with `id`) or a push (without). Exactly one other member is present. */
export type ServerFrame = Decoded<typeof decodeServerFrame>;

export const decodeServerBatch = messageDecoder({
  frames: listDecoder(decodeServerFrame),
} satisfies MemberDecoders<schema.ServerBatchJson>);

export type InvitationPush = NonNullable<ServerFrame["invitation"]>;
export type MentionPush = NonNullable<ServerFrame["mention"]>;
export type ReadReceiptPush = NonNullable<ServerFrame["readReceipt"]>;
export type TypingPush = NonNullable<ServerFrame["typing"]>;
export type ConnectionClosing = NonNullable<ServerFrame["connectionClosing"]>;
