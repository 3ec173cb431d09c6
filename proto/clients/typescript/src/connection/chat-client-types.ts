// The types that a user of `ChatClient` provides and receives. This file contains no code.

import type { Rejected } from "../errors.js";
import type {
  ConversationEvent,
  ConversationState,
  ServerFrame,
  TurnState,
  Welcome,
} from "../generated/schema.js";
import type { ConnectionOptions, ConnectionState } from "./connection-types.js";
import type { OutboxEntry } from "./outbox.js";
import type { OutboxStore } from "./outbox-store.js";

/** Provides tokens and stores the newest one. */
export interface TokenSource {
  /** A token for a new connection or an HTTP call. Rejects with `Rejected`. */
  getToken(): Promise<string>;
  /** Replaces a token that the server rejects or cannot extend. Rejects with `Rejected`. */
  renewToken(): Promise<string>;
  /** Stores a newer token that the server sent over the connection. */
  storeToken(token: string, expiresAt: string): void;
  /** The application sends `refreshToken` itself, so the client does not extend the token. */
  readonly extendsItself?: boolean;
}

/** Receives everything that happens on a `ChatClient`. */
export interface ChatClientHandlers {
  /** `error` is present when the client has stopped. */
  onConnectionState(state: ConnectionState, error?: Rejected): void;
  /** Called once in each outage, when several attempts to connect have failed. The client goes on. */
  onUnreachable?(message: string): void;
  /** Called for each new connection. */
  onWelcome(welcome: Welcome): void;
  /**
   * Called once for each event of each followed conversation, in order of seq. The staff gets
   * `turnState` with the events that change nothing else of the state.
   */
  onEvent(event: ConversationEvent, turnState?: TurnState): void;
  /**
   * Called after a subscription, and before the events that have changed the state. The second kind
   * has `comesWithEvent`, and lacks the members that `EventPush.state` names. Keep the state with
   * the highest `headSeq`.
   */
  onConversationState(state: ConversationState, comesWithEvent?: boolean): void;
  /** The server no longer shows this conversation to this person. */
  onConversationAccessLost(conversationId: string): void;
  /** All events will be sent again from the first. Remove those already shown. */
  onConversationReplay(conversationId: string): void;
  /** Typing, reads, queue positions, offers and agent states. */
  onPush(frame: ServerFrame): void;
  /** An entry of this conversation was added, changed or removed. */
  onOutboxChanged(conversationId: string): void;
  /** The server rejected an entry for good. */
  onRequestRejected(entry: OutboxEntry, error: Rejected): void;
}

/** The options of `new ChatClient`. */
export interface ChatClientOptions extends ConnectionOptions {
  /** The server's address without a slash at its end, such as `https://shop.example/chat`. */
  baseUrl: string;
  tokenSource: TokenSource;
  outboxStore: OutboxStore;
  handlers: ChatClientHandlers;
  /**
   * Follow new conversations when their first event arrives. Agents need this; visitors start
   * conversations themselves.
   */
  followNewConversations?: boolean;
  /** Replaces `Math.random` in delays. */
  random?: () => number;
}
