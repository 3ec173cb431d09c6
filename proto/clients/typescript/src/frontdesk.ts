// A visitor's client: the person, the current chat, and their sharing with other tabs.

import type { Chat } from "./chat.js";
import type { ChatClient } from "./connection/chat-client.js";
import { OUTBOX_KEY, OutboxStore } from "./connection/outbox-store.js";
import { ConversationSet } from "./conversation-set.js";
import { CurrentChat } from "./current-chat.js";
import { createCancellation, type Rejected } from "./errors.js";
import type {
  FrontdeskEvents,
  FrontdeskOptions,
  FrontdeskState,
  Identity,
  StartOptions,
  Warning,
} from "./frontdesk-types.js";
import type { ConversationState, Welcome } from "./generated/schema.js";
import { fetchAndRead, normalizeBaseUrl } from "./http/http-api.js";
import { createRandomId, createUuidV7 } from "./ids.js";
import { Observable } from "./observable.js";
import { clearBrowserStorage, JsonStore } from "./storage.js";
import { decodeVisitor, type Visitor, VisitorSession } from "./visitor-session.js";
import {
  CHAT_KEY,
  decodeTabMessage,
  openTabChannel,
  storagePrefix,
  type TabMessage,
  VISITOR_KEY,
} from "./visitor-storage.js";

const DEFAULT_MAX_TEXT_BYTES = 32 * 1024;
const MAX_VISITOR_NAME_LENGTH = 80;

/** The client of one visitor on one site. It connects only when there is a chat or a customer. */
export class Frontdesk extends Observable {
  /** For the optional parts, which a bundler leaves out of a page that does not use them. @internal */
  readonly parts: {
    baseUrl: string;
    store: JsonStore;
    session: VisitorSession;
    set: ConversationSet<Chat>;
    /** Runs while the storage still has the person who is about to be forgotten. */
    beforeForgetting?(): void;
    warn(warning: Warning): void;
  };
  readonly #baseUrl: string;
  readonly #prefix: string;
  readonly #store: JsonStore;
  readonly #session: VisitorSession;
  readonly #set: ConversationSet<Chat>;
  readonly #client: ChatClient;
  readonly #current: CurrentChat;
  readonly #tabs: BroadcastChannel | undefined;
  /** All tabs follow a logout, but they share the person and the chat only with `local` storage. */
  readonly #isShared: boolean;
  readonly #listeners = new Set<[keyof FrontdeskEvents, (value: never) => void]>();
  #ready: Promise<void>;
  #isReady = false;
  #isClosed = false;
  #openIdentifications = 0;
  #sharedChatId: string | undefined;
  /** A tab does not pass on what it has just received. */
  #isReceiving = false;
  #welcome: Welcome | undefined;
  /** A customer may have an open chat on another device. */
  #looksForOpenChat = true;
  #state: FrontdeskState | undefined;

  /**
   * `url` is the server's address. It may have a path, such as `https://shop.example/chat`. Throws
   * `TypeError` if it is not a URL.
   */
  constructor(url: string | URL, options: FrontdeskOptions) {
    super();
    const { siteKey, storage = "local" } = options;
    const baseUrl = normalizeBaseUrl(url);
    this.#baseUrl = baseUrl;
    this.#prefix = storagePrefix(siteKey);
    this.#isShared = storage === "local";
    this.#store = new JsonStore(storage, this.#prefix, (error) =>
      this.#warn("storage", `cannot write to the storage, so a reload loses the chat: ${error}`),
    );
    this.#session = new VisitorSession({
      baseUrl,
      siteKey,
      conversationLink: options.conversationLink,
      store: this.#store,
      serverTimeMs: () => this.serverTimeMs(),
      onOtherPerson: () => this.#forgetPerson("reset"),
      onUnconfirmed: () => this.#suspend(),
      onVisitorChanged: (previous) => this.#handleVisitorChange(previous),
      onIdentityProblem: (message) => this.#warn("identity-rejected", message),
    });
    this.#set = new ConversationSet(
      {
        ...options,
        baseUrl,
        tokenSource: this.#session,
        outboxStore: new OutboxStore(this.#store),
      },
      { kind: "PARTICIPANT_KIND_VISITOR" },
      {
        onConnectionState: (_state, error) => {
          this.#update();
          if (error) this.#emit("error", error);
        },
        onUnreachable: (message) => this.#warn("unreachable", message),
        onWelcome: (welcome) => this.#handleWelcome(welcome),
        onConversationState: (summary) => this.#handleSummary(summary),
        onConversationAccessLost: (id) => this.#current.drop(id),
        onRequestRejected: (entry, error) => {
          if (error.code === "ERROR_CODE_INVALID_ARGUMENT") this.#current.correctId(entry);
        },
      },
    );
    this.#client = this.#set.client;
    const warn = (warning: Warning) => this.#emit("warning", warning);
    this.parts = { baseUrl, store: this.#store, session: this.#session, set: this.#set, warn };
    this.#current = new CurrentChat(this.#set, this.#store, () => {
      this.#looksForOpenChat = false;
      if (this.#current.chat) this.connect();
      this.#update();
    });
    this.#tabs = openTabChannel(siteKey);
    if (this.#tabs)
      this.#tabs.onmessage = ({ data }) => this.#handleTabMessage(decodeTabMessage(data));
    globalThis.window?.addEventListener("pageshow", this.#handlePageShow);
    this.#ready = this.#identify(options.identity);
  }

  /** Resolves when the client knows the person and has restored their chat. It never rejects. */
  get ready(): Promise<void> {
    return this.#ready;
  }

  /** `subscribe` reports its changes. Changes inside the chat need `chat.subscribe`. */
  get state(): FrontdeskState {
    const welcome = this.#welcome;
    const customer = this.#session.visitor?.token?.customer;
    this.#state ??= {
      ...this.#client.state,
      ready: this.#isReady,
      chat: this.#current.chat,
      me: welcome?.participant,
      identified: !!customer,
      customer,
      consent: welcome?.consent,
      maxTextBytes: welcome?.maxTextBytes || DEFAULT_MAX_TEXT_BYTES,
      welcome,
    };
    return this.#state;
  }

  /** Adds a listener. Returns a function that removes it. */
  on<K extends keyof FrontdeskEvents>(
    name: K,
    listener: (value: FrontdeskEvents[K]) => void,
  ): () => void {
    const entry: [K, typeof listener] = [name, listener];
    this.#listeners.add(entry);
    return () => void this.#listeners.delete(entry);
  }

  /** The server's time in milliseconds since 1970. Before the first connection, the local time. */
  serverTimeMs(): number {
    return this.#client.serverTimeMs();
  }

  /** Connects without a chat, for example to load the consent text, or again after a stop. */
  connect(): void {
    // A JWT that is on its way saves an anonymous token.
    if (this.#openIdentifications > 0) void this.#whenReady().then(() => this.#connect());
    else this.#connect();
  }

  /**
   * Starts a chat and makes it the current one. `state.chat` has it at once, also without a network.
   * Resolves when the server has stored it. Rejects with `Rejected`; the first message has then
   * failed, and `chat.retry` or `forgetChat` decides what happens next. It also rejects if the
   * client stops, such as for a wrong site key. The first message then waits for `connect`.
   */
  async start(options: StartOptions = {}): Promise<Chat> {
    if (this.#openIdentifications > 0) await this.#whenReady();
    if (this.#isClosed) throw createCancellation("the client is closed");
    // The storage still holds a customer's data, and this page has not identified that customer.
    if (!this.#session.visitor) this.#forgetPerson("reset");
    const { text, data, quickReply, name = "", ...details } = options;
    const conversationId = createUuidV7(this.serverTimeMs());
    const id = createRandomId();
    const chat = this.#current.open(conversationId, true);
    const visitorName = [...name.trim()].slice(0, MAX_VISITOR_NAME_LENGTH).join("");
    const firstMessage = text || data ? { clientMsgId: id, text, data } : undefined;
    const { stored } = chat.deliver(
      { start: { ...details, conversationId, visitorName, firstMessage } },
      id,
    );
    if (quickReply) chat.send(quickReply);
    await new Promise((resolve, reject) => {
      const stopListening = this.on("error", reject);
      stored.then(resolve, reject).finally(stopListening);
    });
    return chat;
  }

  /**
   * Joins the signed-in customer with the one who got this code in a messenger. Ask the person
   * first. Rejects with `HttpError`.
   */
  async linkCustomer(code: string): Promise<void> {
    const headers = { Authorization: `Bearer ${await this.#session.getToken()}` };
    const url = `${this.#baseUrl}/v1/customerLinks/${encodeURIComponent(code)}`;
    await fetchAndRead(url, { method: "POST", headers }, (response) => response.text());
  }

  /** The visitor's newest 50 chats, newest first. Waits for a connection. Rejects with `Rejected`. */
  async listChats(): Promise<ConversationState[]> {
    await this.#whenReady();
    this.#connect();
    const reply = await this.#set.request({ listConversations: { includeResolved: true } });
    return reply.conversationList?.conversations ?? [];
  }

  /** Makes an earlier chat the current one. If the visitor has no such chat, it becomes `gone`. */
  async openChat(id: string): Promise<Chat> {
    await this.#whenReady();
    if (!this.#session.visitor) this.#forgetPerson("reset");
    const chat = this.#current.open(id);
    this.#share();
    return chat;
  }

  /** Leaves the current chat in all tabs, and drops its unsent messages. It does not resolve it. */
  forgetChat(): void {
    const id = this.#current.chat?.id;
    if (!id) return;
    this.#current.drop(id);
    this.#post({ kind: "forget", chatId: id });
  }

  /**
   * Signs a customer in. An anonymous chat stays with the customer, and another customer's chat
   * disappears. If the server rejects the JWT, there is a `warning` and the visitor is anonymous.
   */
  identify(identity: Identity): Promise<void> {
    this.#ready = this.#identify(identity);
    return this.#ready;
  }

  /**
   * Forgets the person, the `identity`, the chat and unsent messages, in all tabs. It deletes every
   * key that begins with `frontdesk:SITE_KEY:` before it returns, so the page may navigate at once.
   */
  async logout(): Promise<void> {
    this.#session.identity = undefined;
    this.#forgetPerson("logout");
  }

  /** Ends the connection and all timers for good. The storage keeps the chat for the next client. */
  close(): void {
    this.#isClosed = true;
    this.#tabs?.close();
    globalThis.window?.removeEventListener("pageshow", this.#handlePageShow);
    this.#session.identity = undefined;
    this.#unload();
  }

  // ---- The person ---------------------------------------------------------

  async #identify(identity: Identity | undefined): Promise<void> {
    this.#openIdentifications += 1;
    await this.#session.identify(identity);
    this.#openIdentifications -= 1;
    this.#isReady ||= this.#openIdentifications === 0;
    if (this.#session.hasFreshJwt) this.#reconnect();
    if (identity === undefined) this.#post({ kind: "ask" });
    this.#update();
  }

  async #whenReady(): Promise<void> {
    while (this.#openIdentifications > 0) await this.nextChange();
  }

  #handleVisitorChange(previous: Visitor | undefined): void {
    const { owner, token } = this.#session.visitor ?? {};
    if (!previous) this.#current.restore();
    // A connection cannot change its person.
    if (previous?.token && previous.token.subject?.id !== token?.subject?.id) this.#reconnect();
    // A customer may have a chat on another device. A tab without the JWT waits for the token.
    if (token?.customer || (owner && this.#session.identity)) this.connect();
    if (token?.token !== previous?.token?.token || owner !== previous?.owner) this.#share();
    this.#update();
  }

  /** Deletes all data of the person, here and in the other tabs. */
  #forgetPerson(kind: "logout" | "reset"): void {
    const wasConnected = this.#client.state.connection !== "idle";
    this.parts.beforeForgetting?.();
    this.#clearStorage();
    this.#unload();
    this.#post({ kind });
    // The page may need the consent text for the next person.
    if (wasConnected && kind === "reset") this.connect();
    this.#emit("reset", undefined);
  }

  #clearStorage(): void {
    for (const name of [VISITOR_KEY, CHAT_KEY, OUTBOX_KEY]) this.#store.write(name, undefined);
    clearBrowserStorage(this.#prefix);
  }

  /** Unloads a customer that this page has not identified. The other tabs keep the stored data. */
  #suspend(): void {
    this.#unload();
    this.#session.visitor = undefined;
    clearBrowserStorage(this.#prefix, ["session"]);
    this.#emit("reset", undefined);
    this.#ready = this.#identify(undefined);
  }

  #unload(): void {
    this.#session.forget();
    this.#current.chat = this.#welcome = undefined;
    this.#looksForOpenChat = true;
    this.#set.unload();
  }

  #connect(): void {
    if (!this.#isClosed) this.#client.connect();
  }

  #reconnect(): void {
    if (this.#client.state.connection === "idle") return;
    this.#client.disconnect();
    this.#connect();
  }

  #handleWelcome(welcome: Welcome): void {
    this.#welcome = welcome;
    this.#update();
    this.#current.correctUnsentIds();
    void this.findOpenChat();
  }

  /**
   * Opens a signed-in customer's chat from another device, or an unread one that the staff has
   * started. It never leaves a chat that is still going on. Each new connection calls it.
   */
  async findOpenChat(): Promise<void> {
    if (!this.state.identified) return;
    // After a failure, the next Welcome tries again.
    const reply = await this.#client
      .sendRequest({ listConversations: { limit: 5 } })
      .catch(() => {});
    const chats = reply?.conversationList?.conversations ?? [];
    const isIdle = ["resolved", "snoozed", undefined].includes(this.#current.chat?.state.phase);
    const unseen = isIdle && chats.find((chat) => chat.snoozed && !chat.visitorReadSeq);
    const found = this.#looksForOpenChat ? chats[0] : unseen;
    if (found) this.#current.open(found.conversationId);
  }

  #handleSummary({ conversationId, warnings = [] }: ConversationState): void {
    for (const message of warnings) this.#warn("server", message);
    if (conversationId !== this.#current.chat?.id) return;
    this.#current.save();
    if (this.#sharedChatId !== conversationId) this.#share();
  }

  // ---- Other tabs ---------------------------------------------------------

  #post(message: TabMessage): void {
    if (!this.#isClosed && (this.#isShared || message.kind === "logout"))
      this.#tabs?.postMessage(message);
  }

  #share(): void {
    const { visitor } = this.#session;
    const { chat } = this.#current;
    this.#sharedChatId = chat?.state.phase === "starting" ? undefined : chat?.id;
    if (this.#isReceiving || !(visitor?.token || visitor?.owner)) return;
    this.#post({ kind: "share", visitor, chatId: this.#sharedChatId });
  }

  #handleTabMessage({ kind, visitor, chatId }: TabMessage = {}): void {
    if (kind === "logout") {
      this.#session.identity = undefined;
      this.#followReset();
    }
    if (!this.#isShared || this.#openIdentifications > 0) return;
    if (kind === "reset") this.#followReset();
    if (kind === "ask") this.#share();
    if (kind === "forget" && chatId) this.#current.drop(chatId);
    if (kind === "share") this.#adopt(decodeVisitor(visitor) ?? {}, chatId);
  }

  #followReset(): void {
    // The other tab has cleared the shared storage, and may have stored the next person since.
    if (!this.#isShared || this.#session.isStored()) this.#clearStorage();
    else clearBrowserStorage(this.#prefix, ["session"]);
    this.#session.dropFixedJwt();
    this.#unload();
    this.#emit("reset", undefined);
  }

  #adopt(shared: Visitor, chatId: string | undefined): void {
    const choice = this.#session.judgeShared(shared, !!chatId);
    if (choice === "answer") this.#share();
    if (choice === "ignore" || choice === "answer") return;
    if (choice === "replace") this.#followReset();
    this.#isReceiving = true;
    this.#session.adopt(shared);
    if (chatId && this.#current.chat?.state.phase !== "starting") this.#current.open(chatId);
    this.#share();
    this.#isReceiving = false;
  }

  /** A page from the back button's cache has missed the messages of other tabs. */
  readonly #handlePageShow = ({ persisted }: PageTransitionEvent): void => {
    if (persisted && this.#isShared && this.#session.visitor?.token && !this.#session.isStored())
      this.#suspend();
  };

  // ---- Listeners ----------------------------------------------------------

  #update(): void {
    this.#state = undefined;
    this.notify();
  }

  #warn(code: Warning["code"], message: string): void {
    this.#emit("warning", { code, message });
  }

  #emit<K extends keyof FrontdeskEvents>(name: K, value: FrontdeskEvents[K]): void {
    const listeners = [...this.#listeners].filter((entry) => entry[0] === name);
    if (value && !listeners[0]) console.warn(`Frontdesk: ${(value as Warning | Rejected).message}`);
    for (const [, listener] of listeners) queueMicrotask(() => listener(value as never));
  }
}
