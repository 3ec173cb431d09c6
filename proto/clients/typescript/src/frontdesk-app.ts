// The client of an app's messaging screen: an inbox, any number of open threads, and the device.
// `Frontdesk` imports none of this, so that a page with one chat does not load it.

import { createCancellation, HttpError } from "./errors.js";
import { Frontdesk } from "./frontdesk.js";
import type { FrontdeskOptions } from "./frontdesk-types.js";
import { decodeServerBatch } from "./generated/decoders.js";
import type { DevicePlatform } from "./generated/schema.js";
import { decodeBody, fetchAndRead, withRetries } from "./http/http-api.js";
import { Inbox } from "./inbox.js";
import { SellerClients } from "./seller-clients.js";
import { Thread, type ThreadOptions } from "./thread.js";
import { decodeVisitor } from "./visitor-session.js";
import { VISITOR_KEY } from "./visitor-storage.js";
import { decodeString } from "./wire/decoder.js";

/** A phone or a tablet that gets pushes. */
export interface Device {
  /** The service that reaches it. */
  platform: DevicePlatform;
  /** As the platform gives it. For APNs, in hexadecimal. */
  token: string;
  /** A BCP 47 tag, for the pushes that have no text of the reply. */
  language?: string | undefined;
}

/** Stores the device's token, so that a sign-out can end its pushes also after a restart. */
const DEVICE_KEY = "device";
const UNREGISTER_RETRY_MS = 500;

/** The client of an app. It has all of `Frontdesk`, but never chooses a current chat by itself. */
export class FrontdeskApp extends Frontdesk {
  readonly #inboxPageSize: number | undefined;
  readonly #siteKey: string;
  readonly #sellers: SellerClients<FrontdeskApp>;
  #inbox: Inbox | undefined;
  #device: Device | undefined;
  /** The server has stored the device for this visitor. */
  #registeredFor: string | undefined;
  #unregistering: Promise<void> | undefined;
  #isClosed = false;

  /** `inboxPageSize` is the number of rows in a page: 1–100, by default 50. */
  constructor(url: string | URL, options: FrontdeskOptions & { inboxPageSize?: number }) {
    super(url, options);
    const { set, store, warn } = this.parts;
    this.#inboxPageSize = options.inboxPageSize;
    this.#siteKey = options.siteKey;
    this.#sellers = new SellerClients(store, (siteKey, storage) => {
      const identity = () => this.#fetchBuyersJwt();
      const client = new FrontdeskApp(url, { ...options, siteKey, storage, identity });
      client.on("warning", (warning) => warn({ ...warning, siteKey }));
      client.on("error", (error) =>
        warn({ code: "seller-stopped", message: error.message, siteKey, error }),
      );
      return client;
    });
    // The outbox sends before any thread is open, and a rejected message must wait for its thread.
    set.keepsRejected = (error) => error.code !== "ERROR_CODE_NOT_FOUND";
    set.watchers.add({
      onWelcome: ({ participant }) => {
        for (const thread of this.#threads) void thread.load();
        this.#sellers.resumeUnsent();
        // An anonymous visitor who signs in becomes another person.
        if (this.#device && this.#registeredFor && this.#registeredFor !== participant?.id)
          this.registerDevice(this.#device).catch(() => {});
      },
      onConversationState: ({ conversationId, key }) => {
        if (!key) return;
        this.#learnId(key, conversationId);
        // A stored start has subscribed to a thread that nobody has opened.
        set.unfollowIfUnused(conversationId);
      },
      onPush: ({ customerInbox }) => {
        for (const { key, conversationId } of customerInbox?.rows ?? [])
          if (key) this.#learnId(key, conversationId);
      },
      onUnload: () => this.#sellers.closeAll(),
    });
    this.parts.beforeForgetting = () => {
      this.#sellers.forgetAll();
      this.#unregistering = this.#unregisterStoredDevice();
      this.#unregistering.catch(() => {});
    };
  }

  /** The customer's conversations. The first use connects, and they stay current from then on. */
  get inbox(): Inbox {
    if (!this.#inbox) {
      this.#inbox = new Inbox(this, { pageSize: this.#inboxPageSize });
      this.connect();
    }
    return this.#inbox;
  }

  /**
   * Opens a conversation by its `id`, or by your own `key`. It resolves as soon as the client knows
   * the person, so the thread shows its unsent messages and takes new ones without a network. The
   * last page follows. If the customer has no conversation with this id, the phase becomes `gone`.
   *
   * Each call returns a thread of its own, which you `close` when its screen goes away. Rejects with
   * `Rejected` if the client is closed or stops before it knows the person.
   */
  async openThread({ siteKey, ...options }: ThreadOptions): Promise<Thread> {
    const { set } = this.parts;
    if (!(options.id || options.key)) throw new TypeError("a thread needs an id or a key");
    await this.#connectAsPerson();
    if (siteKey && siteKey !== this.#siteKey)
      return this.#sellers.open(siteKey).openThread(options);

    const thread = new Thread(set, options);
    set.threads.add(thread);
    const row = this.#inbox?.state.rows.find(({ key }) => key && key === options.key);
    if (row) this.#learnId(row.key, row.id);
    void thread.load();
    return thread;
  }

  /**
   * Sends unread replies and the badge to this device. Call it at each start of the app, after each
   * sign-in, and when the platform has changed the token. Waits for a connection. Rejects with `Rejected`.
   */
  async registerDevice(device: Device): Promise<void> {
    const { set, store } = this.parts;
    await this.#connectAsPerson();
    const oldToken = this.#deviceToken;
    if (oldToken && oldToken !== device.token) await this.unregisterDevice();

    // The server may store the device although its reply gets lost.
    store.write(DEVICE_KEY, device.token);
    this.#device = device;
    await set.request({ registerDevice: device });
    this.#registeredFor = set.me.id;
  }

  /** Ends the pushes to the registered device. Waits for a connection. Rejects with `Rejected`. */
  async unregisterDevice(): Promise<void> {
    const { set, store } = this.parts;
    await this.#connectAsPerson();
    const token = this.#deviceToken;
    if (!token) return;

    await set.request({ unregisterDevice: { token } });
    store.write(DEVICE_KEY, undefined);
    this.#device = undefined;
  }

  /**
   * As in `Frontdesk`, and ends the pushes to the registered device. The data on the device is gone at
   * once. It rejects with `HttpError` if the server could not be told. Delete the token at Apple or
   * Google then, or the device goes on showing this customer's messages.
   */
  override async logout(): Promise<void> {
    await Promise.all([super.logout(), this.#unregistering]);
  }

  /** A customer who signs in after a logout needs the inbox, too. */
  override identify(...identity: Parameters<Frontdesk["identify"]>): Promise<void> {
    const ready = super.identify(...identity);
    if (this.#inbox) this.connect();
    return ready;
  }

  override close(): void {
    this.#isClosed = true;
    super.close();
  }

  /** The inbox shows the chats of other devices, and one of them would be loaded whole. @internal */
  override async findOpenChat(): Promise<void> {}

  /** The memory counts too, because the storage may be off or full. */
  get #deviceToken(): string | undefined {
    return this.parts.store.read(DEVICE_KEY, decodeString) ?? this.#device?.token;
  }

  get #threads(): Thread[] {
    return [...this.parts.set.threads] as Thread[];
  }

  /** The storage may hold a customer's unsent messages, so nothing is added before the person is known. */
  async #connectAsPerson(): Promise<void> {
    await this.ready;
    this.connect();
    for (;;) {
      if (this.#isClosed) throw createCancellation("the client is closed");
      if (this.parts.session.visitor) return;
      if (this.state.connection === "stopped") throw createCancellation("the client has stopped");
      await this.nextChange();
    }
  }

  /** It throws without a JWT, so that a seller's client waits for one and never becomes anonymous. */
  async #fetchBuyersJwt(): Promise<string> {
    const { identity } = this.parts.session;
    const jwt = typeof identity === "function" ? await identity() : identity;
    if (!jwt) throw new Error("a seller's site needs the buyer's JWT");
    return jwt;
  }

  #learnId(key: string, id: string): void {
    const { set } = this.parts;
    const { outbox } = set.client;
    const threads = this.#threads.filter((thread) => thread.key === key);
    const entries = outbox.entries.filter((one) => one.key === key && one.conversationId !== id);

    for (const oldId of new Set(entries.map((entry) => entry.conversationId)))
      outbox.renameConversation(oldId, id);
    for (const thread of threads) thread.adoptId(id);
    if (!entries[0]) return;
    for (const view of set.findViews(id)) view.update({});
    // An entry that waits for its retry has lost its timer with its old id.
    if (set.client.state.connection === "online") outbox.resumeSending();
  }

  /** Uses HTTP, because the connection ends with the sign-out, and the page may be left at once. */
  async #unregisterStoredDevice(): Promise<void> {
    const { baseUrl, store, session } = this.parts;
    const deviceToken = this.#deviceToken;
    const token = (session.visitor ?? store.read(VISITOR_KEY, decodeVisitor))?.token?.token;
    store.write(DEVICE_KEY, undefined);
    this.#device = this.#registeredFor = undefined;
    if (!deviceToken || !token) return;

    const frames = [
      { id: 1, hello: { token } },
      { id: 2, unregisterDevice: { token: deviceToken } },
    ];
    const init = { method: "POST", body: JSON.stringify({ frames }), keepalive: true };
    await withRetries(
      () => fetchAndRead(`${baseUrl}/v1/frames`, init, expectDone),
      UNREGISTER_RETRY_MS,
    );
  }
}

async function expectDone(response: Response): Promise<void> {
  const lines = (await response.text()).split("\n").filter(Boolean);
  const frames = lines.flatMap((line) => decodeBody(line, decodeServerBatch).frames ?? []);
  if (frames.some((frame) => frame.done)) return;
  const error = frames.find((frame) => frame.error)?.error;
  throw new HttpError(error && !error.retryable ? response.status : 0, 0, error);
}
