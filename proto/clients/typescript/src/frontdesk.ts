// A visitor's client: the person, the current chat, and their sharing with other tabs.

import { Chat } from "./chat.js";
import type { ChatClient } from "./connection/chat-client.js";
import type { OutboxEntry } from "./connection/outbox.js";
import { OutboxStore } from "./connection/outbox-store.js";
import { ConversationSet } from "./conversation-set.js";
import { createCancellation, type Refused } from "./errors.js";
import type {
  FrontdeskEvents,
  FrontdeskOptions,
  FrontdeskState,
  Identity,
  StartOptions,
  Warning,
} from "./frontdesk-types.js";
import { normalizeBaseUrl } from "./http/http-api.js";
import { createRandomId, createUuidV7, uuidV7TimeMs } from "./ids.js";
import { Observable } from "./observable.js";
import { clearBrowserStorage, JsonStore } from "./storage.js";
import { decodeVisitor, type Visitor, VisitorSession } from "./visitor-session.js";
import {
  CHAT_KEY,
  decodeStoredChat,
  decodeTabMessage,
  openTabChannel,
  storagePrefix,
  type TabMessage,
  VISITOR_KEY,
} from "./visitor-storage.js";
import type { ConversationState, Welcome } from "./wire/frame-decoders.js";

const DEFAULT_MAX_TEXT_BYTES = 32 * 1024;
const MAX_VISITOR_NAME_LENGTH = 80;
/** A conversation's id contains the time, and the server refuses one that is far off. */
const MAX_ID_CLOCK_ERROR_MS = 60_000;

/** The client of one visitor on one site. It connects only when there is a chat or a customer. */
export class Frontdesk extends Observable {
  readonly #prefix: string;
  readonly #store: JsonStore;
  readonly #session: VisitorSession;
  readonly #set: ConversationSet<Chat>;
  readonly #client: ChatClient;
  readonly #tabs: BroadcastChannel | undefined;
  /** All tabs follow a logout, but they share the person and the chat only with `local` storage. */
  readonly #isShared: boolean;
  readonly #listeners = new Set<[keyof FrontdeskEvents, (value: never) => void]>();
  #ready: Promise<void>;
  #isReady = false;
  #isClosed = false;
  #chat: Chat | undefined;
  #welcome: Welcome | undefined;
  /** A customer may have an open chat on another device. */
  #looksForOpenChat = true;
  #state: FrontdeskState | undefined;

  /** `url` is the server's address. It may have a path, such as `https://shop.example/chat`. */
  constructor(url: string | URL, options: FrontdeskOptions) {
    super();
    const { siteKey, storage = "local" } = options;
    const baseUrl = normalizeBaseUrl(url);
    this.#prefix = storagePrefix(siteKey);
    this.#isShared = storage === "local";
    this.#store = new JsonStore(storage, this.#prefix, (error) =>
      this.#warn("storage", `cannot write to the storage, so a reload loses the chat: ${error}`),
    );
    this.#session = new VisitorSession({
      baseUrl,
      siteKey,
      store: this.#store,
      serverTimeMs: () => this.serverTimeMs(),
      onOtherPerson: () => this.#forgetPerson("reset", true),
      onVisitorChanged: (previous) => this.#handleVisitorChange(previous),
      onIdentityProblem: (message) => this.#warn("identity-refused", message),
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
        onWelcome: (welcome) => this.#handleWelcome(welcome),
        onEvent: (event) => {
          if (!event.message && event.conversationId === this.#chat?.id) this.#storeChat();
        },
        onConversationState: (summary) => this.#handleSummary(summary),
        onConversationAccessLost: (id) => this.#dropChat(id),
        onRequestRefused: (entry, error) => {
          if (error.code === "ERROR_CODE_INVALID_ARGUMENT") this.#correctChatId(entry);
        },
      },
    );
    this.#client = this.#set.client;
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
      chat: this.#chat,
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
    void this.#whenReady().then(() => this.#connect());
  }

  /**
   * Starts a chat and makes it the current one. `state.chat` has it at once, also without a network.
   * Resolves when the server has stored it. Rejects with `Refused`; the first message has then
   * failed, and `chat.retry` or `forgetChat` decides what happens next.
   */
  async start(options: StartOptions = {}): Promise<Chat> {
    if (!this.#isReady) await this.#whenReady();
    if (this.#isClosed) throw createCancellation("the client is closed");
    // The storage still holds the data of a customer whom this page has not named.
    if (!this.#session.visitor) this.#forgetPerson("reset", true);
    const { text, name = "", ...details } = options;
    const conversationId = createUuidV7(this.serverTimeMs());
    const id = createRandomId();
    const chat = this.#addChat(conversationId, true);
    const visitorName = [...name.trim()].slice(0, MAX_VISITOR_NAME_LENGTH).join("");
    const firstMessage = text ? { clientMsgId: id, text } : undefined;
    const { stored } = chat.deliver(
      { start: { ...details, conversationId, visitorName, firstMessage } },
      id,
    );
    this.#setChat(chat);
    await stored;
    return chat;
  }

  /** The visitor's chats, newest first. It waits for a connection, and rejects with `Refused`. */
  async listChats(): Promise<ConversationState[]> {
    await this.#whenReady();
    this.#connect();
    const reply = await this.#set.request({ listConversations: { includeClosed: true } });
    return reply.conversationList?.conversations ?? [];
  }

  /** Makes an earlier chat the current one. If the visitor has no such chat, it becomes `gone`. */
  async openChat(id: string): Promise<Chat> {
    await this.#whenReady();
    const chat = this.#addChat(id);
    this.#setChat(chat);
    this.#share();
    return chat;
  }

  /** Leaves the current chat in all tabs, and drops its unsent messages. It does not close it. */
  forgetChat(): void {
    if (!this.#chat) return;
    const { id } = this.#chat;
    this.#dropChat(id);
    this.#post({ kind: "forget", chatId: id });
  }

  /**
   * Signs a customer in. An anonymous chat stays with the customer, and another customer's chat
   * disappears. If the server refuses the JWT, there is a `warning` and the visitor is anonymous.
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
    this.#forgetPerson("logout", true);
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
    this.#isReady = false;
    await this.#session.identify(identity);
    if (identity !== this.#session.identity && this.#session.identity !== undefined) return;
    this.#isReady = true;
    if (this.#session.hasFreshJwt) this.#reconnect();
    if (identity === undefined) this.#post({ kind: "ask" });
    this.#update();
  }

  async #whenReady(): Promise<void> {
    while (!this.#isReady) await this.nextChange();
  }

  #handleVisitorChange(previous: Visitor | undefined): void {
    const { owner, token } = this.#session.visitor ?? {};
    if (this.#isClosed) return;
    if (!previous) {
      this.#client.outbox.restoreEntries();
      const stored = this.#store.read(CHAT_KEY, decodeStoredChat);
      if (stored) this.#setChat(this.#addChat(stored.id));
    }
    // A connection cannot change its person.
    if (previous?.token && previous.token.subject?.id !== token?.subject?.id) this.#reconnect();
    if (owner) this.connect();
    if (token?.token !== previous?.token?.token || owner !== previous?.owner) this.#share();
    this.#update();
  }

  #forgetPerson(kind: "logout" | "reset", notifiesTabs: boolean): void {
    const session = this.#session;
    // A function knows the new person, but a JWT is still that of the old one.
    if (kind === "logout" || (!notifiesTabs && typeof session.identity !== "function"))
      session.identity = undefined;
    const wasConnected = this.#client.state.connection !== "idle";
    this.#unload();
    for (const name of [VISITOR_KEY, CHAT_KEY, "outbox"]) this.#store.write(name, undefined);
    clearBrowserStorage(this.#prefix);
    if (notifiesTabs) this.#post({ kind });
    if (wasConnected && kind === "reset" && notifiesTabs) this.connect();
    this.#emit("reset", undefined);
  }

  #unload(): void {
    this.#session.forget();
    this.#chat = this.#welcome = undefined;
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
    for (const id of [...this.#set.chats.keys()]) {
      const [first] = this.#client.outbox.getConversationEntries(id);
      // A restored start may have reached the server already, so it keeps its id.
      if (first?.attempts === 0 && !first.isRestored) this.#correctChatId(first);
    }
    if (this.state.identified && this.#looksForOpenChat && !this.#chat) void this.#findOpenChat();
  }

  async #findOpenChat(): Promise<void> {
    // After a failure, the next Welcome tries again.
    const reply = await this.#client
      .sendRequest({ listConversations: { limit: 1 } })
      .catch(() => {});
    if (!reply) return;
    this.#looksForOpenChat = false;
    const id = reply.conversationList?.conversations?.[0]?.conversationId;
    if (id && !this.#chat) this.#setChat(this.#addChat(id));
  }

  // ---- The current chat ---------------------------------------------------

  #addChat(id: string, isNew = false): Chat {
    const { follower, outbox } = this.#client;
    const isStarting =
      isNew || outbox.getConversationEntries(id).some((one) => "start" in one.request);
    const chat =
      this.#set.chats.get(id) ?? new Chat(this.#set, id, isStarting ? "starting" : "loading");
    this.#set.chats.set(id, chat);
    if (isStarting) follower.expectNewConversation(id);
    else follower.followConversation(id);
    return chat;
  }

  #setChat(chat: Chat): void {
    this.#chat = chat;
    this.#looksForOpenChat = false;
    this.#storeChat();
    this.#connect();
    this.#update();
  }

  #storeChat(): void {
    const chat = this.#chat;
    if (
      chat?.state.phase === "loading" &&
      this.#store.read(CHAT_KEY, decodeStoredChat)?.id === chat.id
    )
      return;
    this.#store.write(CHAT_KEY, chat && { id: chat.id, closed: chat.state.phase === "closed" });
  }

  #dropChat(id: string): void {
    this.#client.outbox.removeConversationEntries(id);
    this.#set.drop(id);
    if (id !== this.#chat?.id) return;
    this.#chat = undefined;
    this.#storeChat();
    this.#update();
  }

  #handleSummary({ conversationId, warnings = [] }: ConversationState): void {
    for (const message of warnings) this.#warn("server", message);
    if (conversationId !== this.#chat?.id) return;
    this.#storeChat();
    if (this.#sharedChatId !== conversationId) this.#share();
  }

  /** Replaces the id of a chat that was started by a wrong clock. */
  #correctChatId({ conversationId: oldId, request }: OutboxEntry): void {
    const chat = this.#set.chats.get(oldId);
    const clockErrorMs = Math.abs(this.serverTimeMs() - uuidV7TimeMs(oldId));
    if (!chat || !("start" in request) || !(clockErrorMs > MAX_ID_CLOCK_ERROR_MS)) return;
    const id = createUuidV7(this.serverTimeMs());
    this.#set.chats.delete(oldId);
    this.#set.chats.set(id, chat);
    this.#client.follower.unfollowConversation(oldId);
    this.#client.follower.expectNewConversation(id);
    chat.update({}, id);
    this.#client.outbox.renameConversation(oldId, id);
    this.#storeChat();
  }

  // ---- Other tabs ---------------------------------------------------------

  #sharedChatId: string | undefined;
  /** A tab does not pass on what it has just received. */
  #isReceiving = false;

  #post(message: TabMessage): void {
    if (!this.#isClosed && (this.#isShared || message.kind === "logout"))
      this.#tabs?.postMessage(message);
  }

  #share(): void {
    const { visitor } = this.#session;
    this.#sharedChatId = this.#chat?.state.phase === "starting" ? undefined : this.#chat?.id;
    if (this.#isReceiving || !(visitor?.token || visitor?.owner)) return;
    this.#post({ kind: "share", visitor, chatId: this.#sharedChatId });
  }

  #handleTabMessage({ kind, visitor, chatId }: TabMessage = {}): void {
    if (kind === "logout") this.#forgetPerson(kind, false);
    if (!this.#isShared || !this.#isReady) return;
    if (kind === "reset") this.#forgetPerson(kind, false);
    if (kind === "ask") this.#share();
    if (kind === "forget" && chatId) this.#dropChat(chatId);
    if (kind !== "share") return;
    this.#isReceiving = true;
    this.#adopt(decodeVisitor(visitor) ?? {}, chatId);
    this.#isReceiving = false;
  }

  #adopt(shared: Visitor, chatId: string | undefined): void {
    const session = this.#session;
    const own = session.visitor;
    if (own?.owner && own.owner !== shared.owner) {
      if (!shared.owner) return;
      this.#forgetPerson("reset", false);
    }
    const isOtherVisitor = own?.token && own.token.subject?.id !== shared.token?.subject?.id;
    // Two new tabs may each get a token. The one with a chat or a customer wins.
    if (own?.owner === shared.owner && isOtherVisitor && !chatId && !shared.token?.customer) return;
    session.setVisitor({ ...shared, token: shared.token ?? session.visitor?.token });
    if (chatId && chatId !== this.#chat?.id && this.#chat?.state.phase !== "starting")
      this.#setChat(this.#addChat(chatId));
    this.#share();
  }

  /** A page from the back button's cache has missed the messages of other tabs. */
  readonly #handlePageShow = ({ persisted }: PageTransitionEvent): void => {
    if (!persisted || !this.#isShared || !this.#session.isOutdated()) return;
    this.#session.identity = undefined;
    this.#unload();
    this.#session.visitor = undefined;
    this.#emit("reset", undefined);
    this.#ready = this.#identify(undefined);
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
    if (value && !listeners[0]) console.warn(`Frontdesk: ${(value as Warning | Refused).message}`);
    for (const [, listener] of listeners) queueMicrotask(() => listener(value as never));
  }
}
