// Decodes server messages of `chat.proto` and `auth.proto`. The public types are those of
// these decoders.

import type * as schema from "../generated/schema.js";
import {
  type Decoded,
  type Decoder,
  decodeBool,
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
import {
  decodeConsent,
  decodeCustomer,
  decodeDueTime,
  decodeParked,
  decodeParticipant,
  publicEventMembers,
} from "./event-decoders.js";
import type { decodeServerFrame } from "./staff-decoders.js";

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
    issuedAt: decodeTimestamp,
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
  details: mapDecoder(decodeString),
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

export const decodeOfferPush = messageDecoder(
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

export const decodeConversationState = messageDecoder(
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
    reference: decodeString,
    customerState: decodeEnumName<schema.CustomerStateJson>,
    parked: decodeParked,
    dueTimes: listDecoder(decodeDueTime),
    fields: mapDecoder(decodeString),
    preview: decodeString,
    customer: decodeCustomer,
    warnings: listDecoder(decodeString),
    visitorLeftAt: decodeTimestamp,
    inQuickReplies: decodeBool,
    flaggedByRule: decodeString,
    mailAddress: decodeString,
  } satisfies MemberDecoders<schema.ConversationStateJson>,
  "conversationId",
);
export type ConversationState = Decoded<typeof decodeConversationState>;

const decodeConsentText = messageDecoder(
  {
    version: decodeString,
    text: mapDecoder(decodeString),
    link: decodeString,
  } satisfies MemberDecoders<schema.ConsentTextJson>,
  "version",
);
export type ConsentText = Decoded<typeof decodeConsentText>;

export const visitorWelcomeMembers = {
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
  consent: decodeConsentText,
  fileExtensions: listDecoder(decodeString),
  maxFileBytes: decodeUint32,
  sendsMail: decodeBool,
} satisfies Partial<MemberDecoders<schema.WelcomeJson>>;

/** Only the position of an event is required, because newer servers may send other kinds. */
const decodePublicEventPush = messageDecoder(
  {
    event: messageDecoder(publicEventMembers, "conversationId", "seq", "at"),
    previousSeq: decodeUint32,
  },
  "event",
);

/** The frames that visitors receive. `staff-decoders.ts` adds the others. */
export const visitorFrameMembers = {
  id: decodeUint32,

  welcome: messageDecoder(visitorWelcomeMembers),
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

  event: decodePublicEventPush,
  typing: messageDecoder(
    {
      conversationId: decodeId,
      by: decodeParticipant,
      typing: decodeBool,
      text: decodeString,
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
  ping: messageDecoder({} satisfies MemberDecoders<schema.PingJson>),
  reconnect: messageDecoder({
    reason: decodeString,
    delay: decodeString,
  } satisfies MemberDecoders<schema.ReconnectJson>),
  connectionClosing: messageDecoder({
    code: decodeUint32,
    reason: decodeString,
  } satisfies MemberDecoders<schema.ConnectionClosingJson>),
} satisfies Partial<MemberDecoders<schema.ServerFrameJson>>;

export const decodeVisitorBatch = messageDecoder({
  frames: listDecoder(messageDecoder(visitorFrameMembers)),
} satisfies MemberDecoders<schema.ServerBatchJson>);

/** A reply (with `id`) or a push (without). Exactly one other member is present. */
export type ServerFrame = Decoded<typeof decodeServerFrame>;
export type BatchDecoder = Decoder<{ frames?: ServerFrame[] }>;

export type Welcome = NonNullable<ServerFrame["welcome"]>;
export type EventPush = NonNullable<ServerFrame["event"]>;
export type InvitationPush = NonNullable<ServerFrame["invitation"]>;
export type MentionPush = NonNullable<ServerFrame["mention"]>;
export type ReadReceiptPush = NonNullable<ServerFrame["readReceipt"]>;
export type TypingPush = NonNullable<ServerFrame["typing"]>;
export type ConnectionClosing = NonNullable<ServerFrame["connectionClosing"]>;
