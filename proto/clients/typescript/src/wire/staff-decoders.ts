// Adds the events and frames that only the staff receives. The visitor's entry imports only types
// from this file, so that these decoders stay out of its bundle.

import type * as schema from "../generated/schema.js";
import {
  type Decoded,
  decodeBool,
  decodeDouble,
  decodeEnumName,
  decodeId,
  decodeInt32,
  decodeString,
  decodeTimestamp,
  decodeUint32,
  listDecoder,
  type MemberDecoders,
  mapDecoder,
  messageDecoder,
} from "./decoder.js";
import { decodeDueTime, decodeParticipant, publicEventMembers } from "./event-decoders.js";
import {
  decodeConversationState,
  decodeOfferPush,
  visitorFrameMembers,
  visitorWelcomeMembers,
} from "./frame-decoders.js";

export const decodeEvent = messageDecoder(
  {
    ...publicEventMembers,
    note: messageDecoder({
      clientMsgId: decodeString,
      text: decodeString,
      mentions: listDecoder(decodeParticipant),
    } satisfies MemberDecoders<schema.NoteJson>),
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
    fieldsChanged: messageDecoder({
      values: mapDecoder(decodeString),
    } satisfies MemberDecoders<schema.FieldsChangedJson>),
    dueTimesChanged: messageDecoder({
      dueTimes: listDecoder(decodeDueTime),
      pausedFor: decodeString,
    } satisfies MemberDecoders<schema.DueTimesChangedJson>),
    targetMissed: messageDecoder({
      target: decodeEnumName<schema.TargetJson>,
    } satisfies MemberDecoders<schema.TargetMissedJson>),
    whisper: messageDecoder({
      clientMsgId: decodeString,
      text: decodeString,
    } satisfies MemberDecoders<schema.WhisperJson>),
    agentInvited: messageDecoder({
      agent: decodeParticipant,
      note: decodeString,
    } satisfies MemberDecoders<schema.AgentInvitedJson>),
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
    mailStatusChanged: messageDecoder({
      id: decodeString,
      kind: decodeEnumName<schema.MailKindJson>,
      state: decodeEnumName<schema.MailStateJson>,
      problem: decodeEnumName<schema.MailProblemJson>,
      firstSeq: decodeUint32,
      seq: decodeUint32,
      reason: decodeString,
    } satisfies MemberDecoders<schema.MailStatusChangedJson>),
    transcriptRequested: messageDecoder({
      email: decodeString,
    } satisfies MemberDecoders<schema.TranscriptRequestedJson>),
    ruleFired: messageDecoder({
      rule: decodeString,
      trigger: decodeString,
      actions: listDecoder(decodeString),
      variant: decodeString,
      clientMsgId: decodeString,
      mailTemplate: decodeString,
      webhook: decodeString,
      closedAt: decodeTimestamp,
    } satisfies MemberDecoders<schema.RuleFiredJson>),
  } satisfies MemberDecoders<schema.EventJson>,
  "conversationId",
  "seq",
  "at",
);

const decodeEventPush = messageDecoder(
  { event: decodeEvent, previousSeq: decodeUint32 } satisfies MemberDecoders<schema.EventPushJson>,
  "event",
);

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

const decodeTeam = messageDecoder({
  agents: listDecoder(decodeAgentState),
  queues: listDecoder(decodeString),
  skills: mapDecoder(decodeUint32),
} satisfies MemberDecoders<schema.TeamJson>);
export type Team = Decoded<typeof decodeTeam>;

const decodeBoardQueue = messageDecoder({
  state: messageDecoder({
    queue: decodeString,
    title: decodeString,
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

const decodeNamedPriority = messageDecoder(
  {
    name: decodeString,
    title: decodeString,
    minutes: (value) => decodeInt32(value) ?? 0,
  } satisfies MemberDecoders<schema.NamedPriorityJson>,
  "name",
  "minutes",
);
export type NamedPriority = Decoded<typeof decodeNamedPriority>;

const decodeFieldDefinition = messageDecoder(
  {
    name: decodeString,
    title: decodeString,
    kind: decodeEnumName<schema.FieldKindJson>,
    choices: listDecoder(decodeString),
    required: decodeBool,
  } satisfies MemberDecoders<schema.FieldDefinitionJson>,
  "name",
);
export type FieldDefinition = Decoded<typeof decodeFieldDefinition>;

const decodeTicketList = messageDecoder({
  conversations: listDecoder(decodeConversationState),
  nextPageToken: decodeString,
} satisfies MemberDecoders<schema.TicketListJson>);
export type TicketList = Decoded<typeof decodeTicketList>;

const decodeMacro = messageDecoder(
  {
    name: decodeString,
    text: decodeString,
    actions: listDecoder(decodeString),
  } satisfies MemberDecoders<schema.MacroJson>,
  "name",
);
export type Macro = Decoded<typeof decodeMacro>;

export const decodeServerFrame = messageDecoder({
  ...visitorFrameMembers,
  welcome: messageDecoder({
    ...visitorWelcomeMembers,
    queueTitles: mapDecoder(decodeString),
    priorities: listDecoder(decodeNamedPriority),
    fields: listDecoder(decodeFieldDefinition),
    agentState: decodeAgentState,
  } satisfies MemberDecoders<schema.WelcomeJson>),
  history: messageDecoder({
    conversationId: decodeString,
    events: listDecoder(decodeEventPush),
    hasMore: decodeBool,
  } satisfies MemberDecoders<schema.HistoryJson>),
  team: decodeTeam,
  ticketList: decodeTicketList,

  event: decodeEventPush,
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
  macroList: messageDecoder({
    macros: listDecoder(decodeMacro),
  } satisfies MemberDecoders<schema.MacroListJson>),
  visitorPresence: messageDecoder(
    {
      conversationId: decodeId,
      leftAt: decodeTimestamp,
    } satisfies MemberDecoders<schema.VisitorPresencePushJson>,
    "conversationId",
  ),
} satisfies MemberDecoders<schema.ServerFrameJson>);

export const decodeServerBatch = messageDecoder({
  frames: listDecoder(decodeServerFrame),
} satisfies MemberDecoders<schema.ServerBatchJson>);
