// A conversation in an app: it opens with its end, and may be named by a key before it exists.
//
// The server chooses the id of a thread with a key, and a customer may write before the client knows
// it. The thread then has a provisional id, and stores each message as a StartConversation with the
// key. Such a start is harmless to repeat, and delivers its message also if the thread exists. As soon
// as any reply or push names the key's id, `FrontdeskApp` moves the outbox to it and calls `adoptId`.

import { Chat } from "./chat.js";
import type { Delivery, Message, UploadOptions } from "./chat-types.js";
import type { OutboxEntryOptions, OutboxRequest } from "./connection/outbox.js";
import type { ConversationSet } from "./conversation-set.js";
import { Rejected } from "./errors.js";
import type { StartOptions } from "./frontdesk-types.js";
import type {
  Attachment,
  ConversationEvent,
  ConversationState,
  History,
  StartConversation,
} from "./generated/schema.js";
import { createUuidV7 } from "./ids.js";
import { dropRemovedContent } from "./messages.js";
import { restartTimer, type Timer } from "./times.js";

/** The options of `FrontdeskApp.openThread`. It needs either `id` or `key`. */
export type ThreadOptions = {
  /** The events in a page: 1–200, by default 50. */
  pageSize?: number | undefined;
  /** In a marketplace, the key of the seller's site. A row of the inbox has it as `siteKey`. */
  siteKey?: string | undefined;
} & (
  | {
      /** The `id` of a row of the inbox. */
      id: string;
      key?: undefined;
    }
  | (Omit<StartOptions, "text" | "data" | "quickReply" | "invitation" | "name"> & {
      /**
       * Your name for a signed-in customer's conversation, such as `order:1001`, in at most 200
       * bytes. The other options apply only if the first message starts the conversation.
       */
      key: string;
      id?: undefined;
    })
);

const RETRY_DELAY_MS = 5_000;

/** One of any number of open conversations. `FrontdeskApp.openThread` returns one. */
export class Thread extends Chat {
  readonly #set: ConversationSet<Chat>;
  readonly #pageSize: number;
  readonly #start: StartConversation;
  /** The quoted messages that were asked for, so that a missing one is asked for only once. */
  readonly #requestedQuotes = new Set<number>();
  /** `finding` the id of the key, `fetching` the last page, `following` the events after it. */
  #step: "finding" | "fetching" | "following" | "closed";
  /** A request outlasts its connection, so a new connection must not run its step a second time. */
  #runningStep: "finding" | "fetching" | undefined;
  #loadingOlder: Promise<void> | undefined;
  #retryTimer: Timer;

  /** @internal */
  constructor(set: ConversationSet<Chat>, { id, pageSize = 0, ...start }: ThreadOptions) {
    const unsent = set.client.outbox.entries.find(({ key }) => key && key === start.key);
    super(set, id ?? unsent?.conversationId ?? createUuidV7(), "loading");
    this.#set = set;
    this.#pageSize = pageSize;
    this.#start = { channel: "app", ...start };
    this.threadKey = start.key;
    this.#step = id === undefined ? "finding" : "fetching";
  }

  /** The thread's key. One that was opened by its id has it once the server has answered. */
  get key(): string | undefined {
    return this.threadKey;
  }

  /** Puts the previous page before `messages`, if `state.hasOlder`. Rejects with `Rejected`. */
  loadOlder(): Promise<void> {
    this.#loadingOlder ??= this.#loadOlderPage().finally(() => {
      this.#loadingOlder = undefined;
    });
    return this.#loadingOlder;
  }

  /**
   * Loads older pages until `messages` has the one with this `seq`, so that a tap on a quote can
   * scroll to it. Resolves with `undefined` if there is none. Rejects with `Rejected`.
   */
  async findMessage(seq: number): Promise<Message | undefined> {
    while (!this.state.loaded && this.#step !== "closed") await this.nextChange();
    while (this.state.hasOlder && seq < this.firstSeq) await this.loadOlder();
    return this.messages.find((message) => message.seq === seq);
  }

  /** Stops following the thread. Its unsent messages still leave. */
  close(): void {
    this.#set.dropView(this);
  }

  /** A file belongs to a conversation, so this starts a thread that does not exist yet. */
  override async upload(file: File, options?: UploadOptions): Promise<Attachment> {
    if (this.#step === "finding") await this.#askForKey(this.#start);
    return super.upload(file, options);
  }

  override setTyping(typing: boolean, text?: string): void {
    if (this.#step !== "finding") super.setTyping(typing, text);
  }

  /** @internal */
  override deliver(request: OutboxRequest, id?: string, options?: OutboxEntryOptions): Delivery {
    if (this.#step !== "finding" || !("send" in request) || options?.prepare)
      return super.deliver(request, id, options);
    const { conversationId, ...firstMessage } = request.send;
    return super.deliver({ start: { ...this.#start, conversationId, firstMessage } }, id);
  }

  /** Takes the next step towards following the conversation. Each new connection calls it. @internal */
  async load(): Promise<void> {
    const step = this.#step;
    if (step === "following") this.#fetchQuotes(this.state.events);
    if (step === "following" || step === "closed" || step === this.#runningStep) return;

    this.#runningStep = step;
    try {
      await (step === "finding" ? this.#find() : this.#fetchLastPage());
    } catch (error) {
      if (step === this.#step) this.#handleFailure(error as Rejected);
    }
    if (this.#runningStep === step) this.#runningStep = undefined;
  }

  /** The conversation with this thread's key has the given id. @internal */
  adoptId(id: string): void {
    if (this.#step !== "finding") return;
    // A start subscribes to all events, but the thread wants only the last ones.
    this.#set.unfollowIfUnused(id);
    this.#step = "fetching";
    this.update({ phase: "loading" }, id);
    void this.load();
  }

  /** @internal */
  override applySummary(summary: ConversationState): void {
    this.threadKey ??= summary.key;
    super.applySummary(summary);
    this.#forgetStoredStarts();
  }

  /** @internal */
  override applyEvent(event: ConversationEvent): void {
    // These events are for another view. This one gets them again after its first page.
    if (this.#step !== "following") return;
    super.applyEvent(event);
    this.#fetchQuotes([event]);
    this.#forgetStoredStarts();
  }

  /** @internal */
  override end(): void {
    this.#step = "closed";
    clearTimeout(this.#retryTimer);
    super.end();
  }

  async #find(): Promise<void> {
    try {
      await this.#askForKey({ key: this.threadKey, onlyIfExists: true });
    } catch (error) {
      // Any other rejection, such as for an anonymous visitor, shows when a message fails with it.
      if (!(error instanceof Rejected) || error.retryable || error.reason === "cancelled")
        throw error;
      if (this.#step === "finding") this.update({ phase: "new" });
    }
  }

  async #askForKey(start: StartConversation): Promise<void> {
    const { conversation } = await this.#set.request({ start: { ...start, conversationId: "" } });
    if (conversation) this.#set.client.follower.receiveConversationState(conversation);
  }

  async #fetchLastPage(): Promise<void> {
    const { events, hasMore } = await this.#fetchPage(0, this.#pageSize);
    if (this.#step !== "fetching") return;

    this.#step = "following";
    this.firstSeq = hasMore ? (events[0]?.seq ?? 0) : 0;
    for (const event of events) super.applyEvent(event);
    this.update({ hasOlder: hasMore });
    const last = events.at(-1);
    this.#set.client.follower.addReader(this.id, last?.seq, last?.at);
    this.#fetchQuotes(events);
    this.#forgetStoredStarts();
  }

  async #loadOlderPage(): Promise<void> {
    const before = this.firstSeq;
    if (!this.state.hasOlder) return;
    const { events, hasMore } = await this.#fetchPage(before, this.#pageSize);
    // The thread was closed, or the server is sending it again from its start.
    if (before !== this.firstSeq) return;

    this.firstSeq = hasMore ? (events[0]?.seq ?? 0) : 0;
    this.#addEarlierEvents(events);
    this.update({ hasOlder: this.firstSeq > 0 });
    this.#fetchQuotes(events);
  }

  /** The events before `beforeSeq`, or the last ones for 0. */
  async #fetchPage(
    beforeSeq: number,
    limit: number,
  ): Promise<{ events: ConversationEvent[]; hasMore: boolean }> {
    const getHistory = { conversationId: this.id, afterSeq: beforeSeq, limit, backwards: true };
    const history: History = (await this.#set.request({ getHistory })).history ?? {};
    return { events: (history.events ?? []).map((push) => push.event), hasMore: !!history.hasMore };
  }

  #fetchQuotes(events: readonly ConversationEvent[]): void {
    for (const { message } of events) {
      const seq = message?.quotedSeq;
      if (!seq || seq >= this.firstSeq || this.#requestedQuotes.has(seq)) continue;
      this.#requestedQuotes.add(seq);
      this.#fetchPage(seq + 1, 1).then(
        (page) => {
          if (seq >= this.firstSeq) return;
          this.#addEarlierEvents(page.events);
          this.update({});
        },
        // The next connection asks again.
        () => this.#requestedQuotes.delete(seq),
      );
    }
  }

  #addEarlierEvents(page: ConversationEvent[]): void {
    // A removal may have overtaken the page.
    for (const event of this.state.events) dropRemovedContent(page, event);
    const bySeq = new Map([...this.earlierEvents, ...page].map((event) => [event.seq, event]));
    this.earlierEvents = [...bySeq.values()].sort((one, other) => one.seq - other.seq);
  }

  /**
   * A stored message waits in the outbox for its event. The reply to a start does not name that
   * event, and it may lie before the loaded pages, so the wait ends when the thread has caught up.
   */
  #forgetStoredStarts(): void {
    const { outbox } = this.#set.client;
    if (this.#step !== "following" || !this.isUpToDate) return;
    for (const { id, status, request } of outbox.getConversationEntries(this.id))
      if (status === "sent" && "start" in request) outbox.removeEntry(id, this.id);
  }

  #handleFailure(error: Rejected): void {
    // After a stop of the client, the next Welcome tries again.
    if (this.#set.client.state.connection !== "online") return;
    if (error.retryable)
      this.#retryTimer = restartTimer(this.#retryTimer, () => this.load(), RETRY_DELAY_MS);
    else this.close();
  }
}
