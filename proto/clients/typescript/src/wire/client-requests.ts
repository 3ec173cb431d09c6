// Types of the `chat.proto` requests that the client sends. This file contains no code.

import type * as schema from "../generated/schema.js";

export type EventCursor = schema.Cursor & { conversationId: string; seq: number };

/** All members are optional in the schema. The client always sends these if the request has them. */
type AlwaysSentMember = "conversationId" | "clientMsgId" | "offerId";
type RequestMessages = Required<Omit<schema.ClientFrame, "id">>;

/** All kinds of requests with their messages. */
export type ClientRequestsByKind = {
  [K in keyof RequestMessages]: RequestMessages[K] &
    Required<Pick<RequestMessages[K], keyof RequestMessages[K] & AlwaysSentMember>>;
};

/** An object with exactly one of the members of T. */
export type ExactlyOneOf<T> = { [K in keyof T]: Pick<T, K> }[keyof T];

export type StartConversation = ClientRequestsByKind["start"];

/** The name of a request, such as "send". */
export type RequestKind = keyof ClientRequestsByKind;

export type ClientRequest = ExactlyOneOf<ClientRequestsByKind>;
export type ClientFrame = { id?: number } & ClientRequest;

/** The target of a transfer. */
export type TransferTarget = ExactlyOneOf<
  Required<Pick<schema.TransferConversation, "queue" | "agentId" | "skill">>
>;
