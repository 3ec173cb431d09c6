// Decodes the events of `event.proto`. The public types are those of these decoders.

import type * as schema from "../generated/schema.js";
import {
  type Decoded,
  decodeBool,
  decodeEnumName,
  decodeId,
  decodeInt32,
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

export type AlarmKind = EnumName<schema.AlarmKindJson>;
export type ClosedReason = EnumName<schema.ClosedReasonJson>;
export type OfferOutcome = EnumName<schema.OfferOutcomeJson>;
export type QueuedReason = EnumName<schema.QueuedReasonJson>;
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

/**
 * Only the position of an event is required, because newer servers may send other kinds of events.
 */
export const decodeEvent = messageDecoder(
  {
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
    } satisfies MemberDecoders<schema.StartedJson>),
    message: messageDecoder({
      clientMsgId: decodeString,
      text: decodeString,
      attachments: listDecoder(decodeAttachment),
    } satisfies MemberDecoders<schema.MessageJson>),
    note: messageDecoder({
      clientMsgId: decodeString,
      text: decodeString,
      mentions: listDecoder(decodeParticipant),
    } satisfies MemberDecoders<schema.NoteJson>),
    queued: messageDecoder({
      queue: decodeString,
      reason: decodeEnumName<schema.QueuedReasonJson>,
    } satisfies MemberDecoders<schema.QueuedJson>),
    offered: messageDecoder({
      offerId: decodeString,
      agent: decodeParticipant,
      expiresAt: decodeTimestamp,
    } satisfies MemberDecoders<schema.OfferedJson>),
    offerEnded: messageDecoder({
      offerId: decodeString,
      agent: decodeParticipant,
      outcome: decodeEnumName<schema.OfferOutcomeJson>,
      reason: decodeString,
    } satisfies MemberDecoders<schema.OfferEndedJson>),
    assigned: messageDecoder({
      agent: decodeParticipant,
    } satisfies MemberDecoders<schema.AssignedJson>),
    released: messageDecoder({
      agent: decodeParticipant,
      reason: decodeEnumName<schema.ReleasedReasonJson>,
      nextAgentName: decodeString,
    } satisfies MemberDecoders<schema.ReleasedJson>),
    transferred: messageDecoder({
      toQueue: decodeString,
      toAgent: decodeParticipant,
      note: decodeString,
      toSkills: mapDecoder(decodeUint32),
      warm: decodeBool,
    } satisfies MemberDecoders<schema.TransferredJson>),
    tagsChanged: messageDecoder({
      tags: listDecoder(decodeString),
    } satisfies MemberDecoders<schema.TagsChangedJson>),
    closed: messageDecoder({
      reason: decodeEnumName<schema.ClosedReasonJson>,
    } satisfies MemberDecoders<schema.ClosedJson>),
    reopened: messageDecoder({} satisfies MemberDecoders<schema.ReopenedJson>),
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
    whisper: messageDecoder({
      clientMsgId: decodeString,
      text: decodeString,
    } satisfies MemberDecoders<schema.WhisperJson>),
    agentInvited: messageDecoder({
      agent: decodeParticipant,
      note: decodeString,
    } satisfies MemberDecoders<schema.AgentInvitedJson>),
    guestJoined: messageDecoder({
      agent: decodeParticipant,
    } satisfies MemberDecoders<schema.GuestJoinedJson>),
    guestLeft: messageDecoder({
      agent: decodeParticipant,
      dismissed: decodeBool,
    } satisfies MemberDecoders<schema.GuestLeftJson>),
    priorityChanged: messageDecoder({
      extraPriorityMinutes: decodeInt32,
    } satisfies MemberDecoders<schema.PriorityChangedJson>),
    alarmRaised: messageDecoder({
      kind: decodeEnumName<schema.AlarmKindJson>,
      actions: listDecoder(decodeString),
      queue: decodeString,
      after: decodeString,
      since: decodeTimestamp,
    } satisfies MemberDecoders<schema.AlarmRaisedJson>),
    transferReturned: messageDecoder({
      toAgent: decodeParticipant,
    } satisfies MemberDecoders<schema.TransferReturnedJson>),
    customerIdentified: messageDecoder({
      customer: decodeCustomer,
    } satisfies MemberDecoders<schema.CustomerIdentifiedJson>),
    erased: messageDecoder({
      reason: decodeEnumName<schema.ErasedReasonJson>,
    } satisfies MemberDecoders<schema.ErasedJson>),
  } satisfies MemberDecoders<schema.EventJson>,
  "conversationId",
  "seq",
  "at",
);
export type ConversationEvent = Decoded<typeof decodeEvent>;

type EventBody<Kind extends keyof ConversationEvent> = NonNullable<ConversationEvent[Kind]>;
export type QueuedEvent = EventBody<"queued">;
export type ReleasedEvent = EventBody<"released">;
export type TransferredEvent = EventBody<"transferred">;
export type ContactRequest = EventBody<"contactRequested">;
export type ContactDetails = EventBody<"contactProvided">;
export type AlarmRaisedEvent = EventBody<"alarmRaised">;
