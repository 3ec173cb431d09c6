// Decodes the events of `event.proto`. The public types are those of these decoders.

import type * as schema from "../generated/schema.js";
import {
  type Decoded,
  decodeBool,
  decodeEnumName,
  decodeId,
  decodeString,
  decodeTimestamp,
  decodeUint32,
  type EnumName,
  integerDecoder,
  listDecoder,
  type MemberDecoders,
  mapDecoder,
  messageDecoder,
} from "./decoder.js";
import type { decodeEvent } from "./staff-decoders.js";

export type AlarmKind = EnumName<schema.AlarmKindJson>;
export type ClosedReason = EnumName<schema.ClosedReasonJson>;
export type OfferOutcome = EnumName<schema.OfferOutcomeJson>;
export type QueuedReason = EnumName<schema.QueuedReasonJson>;
export type QuestionKind = EnumName<schema.QuestionKindJson>;
export type Target = EnumName<schema.TargetJson>;
export type UnservedReason = EnumName<schema.UnservedReasonJson>;

/** Replaces a missing time. */
const EPOCH = "1970-01-01T00:00:00Z";

export const decodeParticipant = messageDecoder({
  kind: decodeEnumName<schema.ParticipantKindJson>,
  id: decodeString,
  name: decodeString,
} satisfies MemberDecoders<schema.ParticipantJson>);
export type Participant = Decoded<typeof decodeParticipant>;

export const decodeAttachment = messageDecoder(
  {
    id: decodeId,
    name: decodeString,
    mediaType: decodeString,
    size: decodeUint32,
  } satisfies MemberDecoders<schema.AttachmentJson>,
  "id",
);
export type Attachment = Decoded<typeof decodeAttachment>;

export const decodeCustomer = messageDecoder({
  id: decodeString,
  name: decodeString,
  email: decodeString,
  attributes: mapDecoder(decodeString),
} satisfies MemberDecoders<schema.CustomerJson>);
export type Customer = Decoded<typeof decodeCustomer>;

export const decodeConsent = messageDecoder({
  version: decodeString,
  acceptedAt: decodeTimestamp,
} satisfies MemberDecoders<schema.ConsentJson>);
export type Consent = Decoded<typeof decodeConsent>;

const decodeChoice = messageDecoder({
  value: decodeString,
  label: decodeString,
} satisfies MemberDecoders<schema.ChoiceJson>);
export type Choice = Decoded<typeof decodeChoice>;

const decodeAsk = messageDecoder({
  question: decodeString,
  kind: decodeEnumName<schema.QuestionKindJson>,
  prompt: decodeString,
  choices: listDecoder(decodeChoice),
  beforeQueue: decodeBool,
} satisfies MemberDecoders<schema.AskJson>);
export type Ask = Decoded<typeof decodeAsk>;

export const decodeAnswer = messageDecoder({
  askSeq: decodeUint32,
  value: decodeString,
  comment: decodeString,
  question: decodeString,
  kind: decodeEnumName<schema.QuestionKindJson>,
} satisfies MemberDecoders<schema.AnswerJson>);
export type Answer = Decoded<typeof decodeAnswer>;

const decodeMailOrigin = messageDecoder({
  from: decodeString,
  subject: decodeString,
  messageId: decodeString,
  senderCheck: decodeEnumName<schema.SenderCheckJson>,
  omissions: listDecoder(decodeEnumName<schema.MailOmissionJson>),
  mayBeRobot: decodeBool,
} satisfies MemberDecoders<schema.MailOriginJson>);
/** The facts about the mail that has brought a message. */
export type MailOrigin = Decoded<typeof decodeMailOrigin>;

export const decodeParked = messageDecoder({
  owner: decodeParticipant,
  until: decodeTimestamp,
  wakesOn: decodeEnumName<schema.WakesOnJson>,
} satisfies MemberDecoders<schema.ParkedJson>);
export type ParkedEvent = Decoded<typeof decodeParked>;

export const decodeDueTime = messageDecoder(
  {
    target: decodeEnumName<schema.TargetJson>,
    at: decodeTimestamp,
  } satisfies MemberDecoders<schema.DueTimeJson>,
  "at",
);
export type DueTime = Decoded<typeof decodeDueTime>;

/** The events that visitors receive. `staff-decoders.ts` adds the others. */
export const publicEventMembers = {
  conversationId: decodeId,
  seq: integerDecoder(1, 2 ** 32 - 1),
  at: (value) => decodeTimestamp(value) ?? EPOCH,
  audience: decodeEnumName<schema.AudienceJson>,
  by: decodeParticipant,

  started: messageDecoder({
    attributes: mapDecoder(decodeString),
    page: decodeString,
    language: decodeString,
    site: decodeString,
    channel: decodeString,
    consent: decodeConsent,
    timeZone: decodeString,
  } satisfies MemberDecoders<schema.StartedJson>),
  message: messageDecoder({
    clientMsgId: decodeString,
    text: decodeString,
    attachments: listDecoder(decodeAttachment),
    ask: decodeAsk,
    answer: decodeAnswer,
    mail: decodeMailOrigin,
  } satisfies MemberDecoders<schema.MessageJson>),
  queued: messageDecoder({
    queue: decodeString,
    reason: decodeEnumName<schema.QueuedReasonJson>,
  } satisfies MemberDecoders<schema.QueuedJson>),
  assigned: messageDecoder({
    agent: decodeParticipant,
  } satisfies MemberDecoders<schema.AssignedJson>),
  released: messageDecoder({
    agent: decodeParticipant,
    reason: decodeEnumName<schema.ReleasedReasonJson>,
    nextAgentName: decodeString,
  } satisfies MemberDecoders<schema.ReleasedJson>),
  closed: messageDecoder({
    reason: decodeEnumName<schema.ClosedReasonJson>,
  } satisfies MemberDecoders<schema.ClosedJson>),
  reopened: messageDecoder({} satisfies MemberDecoders<schema.ReopenedJson>),
  parked: decodeParked,
  rated: messageDecoder({
    score: decodeUint32,
    comment: decodeString,
  } satisfies MemberDecoders<schema.RatedJson>),
  contactRequested: messageDecoder({
    reason: decodeEnumName<schema.UnservedReasonJson>,
    opensAt: decodeTimestamp,
  } satisfies MemberDecoders<schema.ContactRequestedJson>),
  contactProvided: messageDecoder({
    email: decodeString,
    phone: decodeString,
    text: decodeString,
  } satisfies MemberDecoders<schema.ContactProvidedJson>),
  guestJoined: messageDecoder({
    agent: decodeParticipant,
  } satisfies MemberDecoders<schema.GuestJoinedJson>),
  guestLeft: messageDecoder({
    agent: decodeParticipant,
    dismissed: decodeBool,
  } satisfies MemberDecoders<schema.GuestLeftJson>),
  customerIdentified: messageDecoder({
    customer: decodeCustomer,
  } satisfies MemberDecoders<schema.CustomerIdentifiedJson>),
  erased: messageDecoder({
    reason: decodeEnumName<schema.ErasedReasonJson>,
  } satisfies MemberDecoders<schema.ErasedJson>),
} satisfies Partial<MemberDecoders<schema.EventJson>>;

export type ConversationEvent = Decoded<typeof decodeEvent>;

type EventBody<Kind extends keyof ConversationEvent> = NonNullable<ConversationEvent[Kind]>;
export type QueuedEvent = EventBody<"queued">;
export type ReleasedEvent = EventBody<"released">;
export type TransferredEvent = EventBody<"transferred">;
export type ContactRequest = EventBody<"contactRequested">;
export type ContactDetails = EventBody<"contactProvided">;
export type AlarmRaisedEvent = EventBody<"alarmRaised">;
