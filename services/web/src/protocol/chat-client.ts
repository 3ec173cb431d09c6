// The chat client: keeps one connection open and resumes everything after a reconnect.
//
// It renders nothing and stores no text. Handlers receive incoming events, and the outbox stores
// outgoing messages.

import type { EntryStore } from "./browser-storage";
import type { ClientRequest, ClientRequestsByKind, EventCursor } from "./client-requests";
import { ConversationFollower } from "./conversation-follower";
import { ConnectionLostError, RequestError } from "./errors";
import type { ConversationEvent } from "./event-decoders";
import type { ConversationState, ServerFrame, Welcome } from "./frame-decoders";
import { HttpError } from "./http-api";
import { Outbox, type OutboxEntry, type OutboxRequest, type StoredOutboxEntry } from "./outbox";
import { type ConnectionStopReason, decideReconnect, retryDelayMs } from "./reconnect-policy";
import { clampTimerMs, parseDurationMs, parseTimestampMs } from "./times";
import { SUBPROTOCOL, WebSocketConnection, type WebSocketLike } from "./websocket-connection";

/** Provides tokens and stores the newest one. */
export interface TokenSource {
  /** A token for a new connection. Rejects with `HttpError`. */
  getToken(): Promise<string>;
  /** Replaces an expired token. Rejects with `HttpError`. */
  renewToken(): Promise<string>;
  /** Stores a newer token that the server sent over the connection. */
  storeToken(token: string, expiresAt: string): void;
}

export type ConnectionStatus =
  | { state: "connecting" }
  | { state: "online" }
  | { state: "waiting" }
  /** `serverMessage` is the server's explanation for the browser console. */
  | { state: "stopped"; reason: ConnectionStopReason; serverMessage?: string | undefined };

export interface ChatClientHandlers {
  onConnectionStatus(status: ConnectionStatus): void;
  onWelcome(welcome: Welcome): void;
  /** Called once for each event of each followed conversation, in order of seq. */
  onEvent(event: ConversationEvent): void;
  onConversationState(state: ConversationState): void;
  /** The server no longer shows this conversation to this person. */
  onConversationAccessLost(conversationId: string): void;
  /** All events will be sent again from the first. Remove those already shown. */
  onConversationReplay(conversationId: string): void;
  /** Typing, reads, queue positions, offers and agent states. */
  onPush(frame: ServerFrame): void;
  onOutboxChanged(conversationId: string): void;
  /** The server refused an entry for good. */
  onRequestRefused(entry: OutboxEntry, error: RequestError): void;
}

export interface ChatClientOptions {
  url: string;
  /** Name and version of the program, for the server's logs. */
  clientVersion: string;
  tokenSource: TokenSource;
  outboxStore: EntryStore<StoredOutboxEntry>;
  handlers: ChatClientHandlers;
  /**
   * Follow new conversations when their first event arrives. Agents need this; visitors start
   * conversations themselves.
   */
  followNewConversations?: boolean;
  openSocket?: (url: string, protocol: string) => WebSocketLike;
  random?: () => number;
}

/** Only the last reports can have been lost. Repeating all could exceed the rate limit. */
const MAX_REPEATED_READ_REPORTS = 10;
/** A connection that lasted this long resets the number of attempts. */
const STABLE_CONNECTION_MS = 10_000;
/** After a connection that was at least welcomed, the next delay is at most 2^2 s. */
const MAX_ATTEMPTS_AFTER_WELCOME = 2;
const CONNECTION_CHECK_TIMEOUT_MS = 5_000;
const TOKEN_REFRESH_LEAD_MS = 60_000;
const TOKEN_REFRESH_RETRY_MS = 30_000;
/** Avoids a tight loop when a new token has already expired. */
const MIN_TOKEN_REFRESH_DELAY_MS = 1_000;
const NORMAL_CLOSE_CODE = 1000;
/** The site does not allow this page to use the chat. */
const HTTP_FORBIDDEN = 403;

export class ChatClient {
  readonly outbox: Outbox;
  readonly #options: ChatClientOptions;
  readonly #random: () => number;
  readonly #follower: ConversationFollower;
  readonly #readSeqs = new Map<string, number>();
  #connection: WebSocketConnection | undefined;
  #connectionStatus: ConnectionStatus = { state: "waiting" };
  #retryTimer: ReturnType<typeof setTimeout> | undefined;
  #tokenRefreshTimer: ReturnType<typeof setTimeout> | undefined;
  #serverChangeTimer: ReturnType<typeof setTimeout> | undefined;
  /** Failed connections in a row. */
  #failedAttempts = 0;
  #welcomedAt: number | undefined;
  #needsNewToken = false;
  #mustKeepRetryDelay = false;
  #shouldStayConnected = false;
  /** Distinguishes the current connection attempt from older ones. */
  #connectAttemptId = 0;
  #clockSkewMs = 0;

  constructor(options: ChatClientOptions) {
    const { handlers } = options;
    this.#options = options;
    this.#random = options.random ?? Math.random;
    this.#follower = new ConversationFollower({
      sendRequest: (request) => this.sendRequest(request),
      isOnline: () => this.#connectionStatus.state === "online",
      onEvent: (event) => this.#handleEvent(event),
      onConversationState: (state) => handlers.onConversationState(state),
      onConversationAccessLost: (conversationId) =>
        handlers.onConversationAccessLost(conversationId),
      onConversationReplay: (conversationId) => handlers.onConversationReplay(conversationId),
      followNewConversations: options.followNewConversations ?? false,
      random: this.#random,
    });
    this.outbox = new Outbox({
      store: options.outboxStore,
      random: this.#random,
      sendRequest: (request) => this.sendRequest(request),
      onChanged: (conversationId) => handlers.onOutboxChanged(conversationId),
      onReply: (frame) =>
        frame.conversation && this.#follower.receiveConversationState(frame.conversation),
      onRefused: (entry, error) => handlers.onRequestRefused(entry, error),
    });
  }

  get connectionStatus(): ConnectionStatus {
    return this.#connectionStatus;
  }

  /** The server's time in milliseconds since 1970. */
  serverTimeMs(): number {
    return Date.now() + this.#clockSkewMs;
  }

  /** Connects, and reconnects until `disconnect` is called. */
  connect(): void {
    if (this.#shouldStayConnected) return;
    this.#shouldStayConnected = true;
    this.#failedAttempts = 0;
    void this.#startConnectAttempt();
  }

  /** Disconnects for good. The outbox keeps its entries. */
  disconnect(): void {
    this.#shouldStayConnected = false;
    this.#connectAttemptId += 1;
    clearTimeout(this.#retryTimer);
    const connection = this.#connection;
    connection?.close();
    this.#handleClose(connection, NORMAL_CLOSE_CODE);
  }

  /**
   * Call this when the network or the page is active again. It connects at once, or checks the
   * existing connection.
   */
  ensureConnected(): void {
    if (this.#shouldStayConnected && this.#connectionStatus.state === "online")
      this.#checkConnection();
    else this.#skipRetryDelay();
  }

  /** Adds a request to the outbox and connects at once if the client is waiting to reconnect. */
  addToOutbox(id: string, conversationId: string, request: OutboxRequest): void {
    this.outbox.addEntry(id, conversationId, request);
    this.#skipRetryDelay();
  }

  #skipRetryDelay(): void {
    const isWaiting = this.#shouldStayConnected && this.#connectionStatus.state === "waiting";
    if (isWaiting && !this.#mustKeepRetryDelay) this.#scheduleConnect(0);
  }

  /** Follows an existing conversation after `seq`. */
  followConversation(conversationId: string, seq = 0): void {
    this.#follower.followConversation(conversationId, seq);
  }

  /** Expects events of a conversation whose start is in the outbox. */
  expectNewConversation(conversationId: string): void {
    this.#follower.expectNewConversation(conversationId);
  }

  unfollowConversation(conversationId: string): void {
    this.#follower.unfollowConversation(conversationId);
    this.#readSeqs.delete(conversationId);
    this.#sendWithoutReply({ unsubscribe: { conversationId } });
  }

  /** Sends a request now. Rejects with `ConnectionLostError` when not connected. */
  sendRequest(request: ClientRequest): Promise<ServerFrame> {
    if (!this.#connection || this.#connectionStatus.state !== "online") {
      return Promise.reject(new ConnectionLostError("not connected"));
    }
    return this.#connection.sendRequest(request);
  }

  /** Reports that the person is typing, if connected. */
  sendTyping(conversationId: string, typing: boolean): void {
    this.#sendWithoutReply({ typing: { conversationId, typing } });
  }

  /** Reports that all events up to `seq` were read. Recent reports are repeated on reconnect. */
  markRead(conversationId: string, seq: number): void {
    if (seq <= (this.#readSeqs.get(conversationId) ?? 0)) return;
    // Keeps the map in the order of the reports.
    this.#readSeqs.delete(conversationId);
    this.#readSeqs.set(conversationId, seq);
    this.#sendWithoutReply({ markRead: { conversationId, seq } });
  }

  #sendWithoutReply(request: ClientRequest): void {
    if (this.#connectionStatus.state === "online") this.#connection?.sendWithoutReply(request);
  }

  // ---- Connecting ---------------------------------------------------------

  #scheduleConnect(delayMs: number): void {
    clearTimeout(this.#retryTimer);
    this.#setConnectionStatus({ state: "waiting" });
    this.#retryTimer = setTimeout(() => void this.#startConnectAttempt(), clampTimerMs(delayMs));
  }

  async #startConnectAttempt(): Promise<void> {
    this.#connectAttemptId += 1;
    const attemptId = this.#connectAttemptId;
    this.#setConnectionStatus({ state: "connecting" });
    try {
      const { tokenSource } = this.#options;
      const token = await (this.#needsNewToken ? tokenSource.renewToken() : tokenSource.getToken());
      if (attemptId === this.#connectAttemptId) this.#openConnection(token);
    } catch (error) {
      if (attemptId === this.#connectAttemptId) this.#handleTokenError(error);
    }
  }

  #openConnection(token: string): void {
    const { url, clientVersion, openSocket } = this.#options;
    this.#needsNewToken = false;
    const cursors = this.#follower.resumableCursors();
    const hello: ClientRequestsByKind["hello"] = {
      token,
      clientProgram: clientVersion,
      ...(cursors.length > 0 && { resumeCursors: cursors }),
    };
    const connection = new WebSocketConnection(
      (openSocket ?? openBrowserSocket)(url, SUBPROTOCOL),
      hello,
      {
        onWelcome: (welcome) => {
          if (connection === this.#connection) this.#handleWelcome(welcome, cursors);
        },
        onPush: (frame) => this.#handlePush(frame),
        onClose: (code, helloError) => this.#handleClose(connection, code, helloError),
      },
    );
    this.#connection = connection;
  }

  #handleTokenError(error: unknown): void {
    this.#failedAttempts += 1;
    if (error instanceof HttpError && !error.retryable) {
      this.#stopReconnecting(
        error.status === HTTP_FORBIDDEN ? "page-refused" : "token-refused",
        error.message,
      );
      return;
    }
    const retryAfterMs = error instanceof HttpError ? error.retryAfterMs : 0;
    this.#mustKeepRetryDelay = retryAfterMs > 0;
    this.#scheduleConnect(retryAfterMs + retryDelayMs(this.#failedAttempts, this.#random));
  }

  #handleWelcome(welcome: Welcome, resumedCursors: EventCursor[]): void {
    this.#welcomedAt = Date.now();
    this.#clockSkewMs = parseTimestampMs(welcome.serverTime, Date.now()) - Date.now();
    this.#setConnectionStatus({ state: "online" });
    this.#scheduleTokenRefresh(welcome.tokenExpiresAt);
    this.#options.handlers.onWelcome(welcome);
    this.#follower.handleWelcome(welcome, resumedCursors);
    for (const [conversationId, seq] of [...this.#readSeqs].slice(-MAX_REPEATED_READ_REPORTS)) {
      this.#sendWithoutReply({ markRead: { conversationId, seq } });
    }
    this.outbox.resumeSending();
  }

  #handleClose(
    connection: WebSocketConnection | undefined,
    code: number,
    helloError?: RequestError,
  ): void {
    if (connection !== this.#connection) return;
    this.#clearConnection();
    if (!this.#shouldStayConnected) return;
    this.#reduceFailedAttempts();
    const decision = decideReconnect(code, this.#failedAttempts, this.#random);
    this.#failedAttempts += 1;
    if (decision.action === "stop") {
      const isPageRefused = helloError?.code === "ERROR_CODE_PERMISSION_DENIED";
      this.#stopReconnecting(isPageRefused ? "page-refused" : decision.reason, helloError?.message);
      return;
    }
    this.#needsNewToken ||= decision.needsNewToken;
    this.#mustKeepRetryDelay = decision.mustKeepDelay;
    this.#scheduleConnect(decision.delayMs);
  }

  #reduceFailedAttempts(): void {
    if (this.#welcomedAt === undefined) return;
    const wasStable = Date.now() - this.#welcomedAt >= STABLE_CONNECTION_MS;
    this.#failedAttempts = wasStable
      ? 0
      : Math.min(this.#failedAttempts, MAX_ATTEMPTS_AFTER_WELCOME);
    this.#welcomedAt = undefined;
  }

  #clearConnection(): void {
    this.#connection = undefined;
    clearTimeout(this.#tokenRefreshTimer);
    clearTimeout(this.#serverChangeTimer);
    this.#follower.handleDisconnect();
    this.outbox.pauseSending();
  }

  #stopReconnecting(reason: ConnectionStopReason, serverMessage?: string): void {
    this.#shouldStayConnected = false;
    this.#setConnectionStatus({ state: "stopped", reason, serverMessage });
  }

  #setConnectionStatus(status: ConnectionStatus): void {
    this.#connectionStatus = status;
    this.#options.handlers.onConnectionStatus(status);
  }

  /** After a laptop wakes up, its connection may be dead without any error. */
  #checkConnection(): void {
    this.#connection
      ?.sendRequest({ listConversations: { limit: 1 } }, CONNECTION_CHECK_TIMEOUT_MS)
      // Only a missing answer matters, and that has already closed the connection.
      .catch(() => {});
  }

  #scheduleTokenRefresh(expiresAt: string | undefined): void {
    if (expiresAt === undefined) return;
    const remainingMs = parseTimestampMs(expiresAt, 0) - this.serverTimeMs();
    // Short-lived tokens are renewed when a fifth of their lifetime remains.
    this.#scheduleTokenRefreshAfter(remainingMs - Math.min(TOKEN_REFRESH_LEAD_MS, remainingMs / 5));
  }

  #scheduleTokenRefreshAfter(delayMs: number): void {
    clearTimeout(this.#tokenRefreshTimer);
    const delay = Math.max(MIN_TOKEN_REFRESH_DELAY_MS, delayMs);
    this.#tokenRefreshTimer = setTimeout(() => void this.#refreshToken(), clampTimerMs(delay));
  }

  async #refreshToken(): Promise<void> {
    try {
      const { tokenRefreshed } = await this.sendRequest({ refreshToken: {} });
      if (!tokenRefreshed) return;
      this.#options.tokenSource.storeToken(tokenRefreshed.token, tokenRefreshed.expiresAt);
      this.#scheduleTokenRefresh(tokenRefreshed.expiresAt);
    } catch (error) {
      // After a lost connection, the next Welcome schedules the refresh again.
      if (error instanceof RequestError) this.#scheduleTokenRefreshAfter(TOKEN_REFRESH_RETRY_MS);
    }
  }

  // ---- Pushes -------------------------------------------------------------

  #handlePush(frame: ServerFrame): void {
    if (frame.event) this.#follower.receiveEvent(frame.event);
    else if (frame.conversation) this.#follower.receiveConversationState(frame.conversation);
    else if (frame.error) this.#follower.handleErrorPush(frame.error);
    else if (frame.reconnect) this.#scheduleServerChange(parseDurationMs(frame.reconnect.delay, 0));
    else this.#options.handlers.onPush(frame);
  }

  #handleEvent(event: ConversationEvent): void {
    this.#options.handlers.onEvent(event);
    const { clientMsgId } = event.message ?? event.note ?? event.whisper ?? {};
    if (clientMsgId) this.outbox.removeEntry(clientMsgId);
  }

  /** The server is shutting down. This is not a failure, so connect to another server at once. */
  #scheduleServerChange(delayMs: number): void {
    clearTimeout(this.#serverChangeTimer);
    this.#serverChangeTimer = setTimeout(() => {
      const connection = this.#connection;
      this.#clearConnection();
      connection?.close();
      this.#failedAttempts = 0;
      void this.#startConnectAttempt();
    }, clampTimerMs(delayMs));
  }
}

function openBrowserSocket(url: string, protocol: string): WebSocketLike {
  return new WebSocket(url, protocol);
}

/** Connects at once when the network or the page is active again. */
export function reconnectWhenPageIsActive(client: ChatClient): void {
  window.addEventListener("online", () => client.ensureConnected());
  document.addEventListener("visibilitychange", () => {
    if (document.visibilityState === "visible") client.ensureConnected();
  });
}
