// For tests: a browser with tabs, and a server that issues tokens. The test controls the sockets.

import { vi } from "vitest";
import { Frontdesk } from "../frontdesk.js";
import type { FrontdeskOptions, Warning } from "../frontdesk-types.js";
import type { ConversationEvent, ConversationState, Welcome } from "../generated/schema.js";
import { acceptClient, FakeChatServer, runPendingPromises } from "./fake-chat-server.js";

export const TOKEN_LIFETIME_MS = 3_600_000;
export const VISITOR = { kind: "PARTICIPANT_KIND_VISITOR" } as const;

export const createJwt = (sub: string, signature = "good") =>
  `e30.${btoa(JSON.stringify({ sub }))}.${signature}`;

export class FakeStorage {
  readonly items = new Map<string, string>();
  get length(): number {
    return this.items.size;
  }
  clear = () => this.items.clear();
  key = (index: number) => [...this.items.keys()][index] ?? null;
  getItem = (key: string) => this.items.get(key) ?? null;
  setItem = (key: string, value: string) => void this.items.set(key, value);
  removeItem = (key: string) => void this.items.delete(key);
}

function createChannelClass() {
  const channels = new Set<FakeChannel>();
  class FakeChannel {
    onmessage: ((event: { data: unknown }) => void) | undefined;
    constructor() {
      channels.add(this);
    }
    postMessage(message: unknown): void {
      const data = structuredClone(message);
      for (const other of channels)
        if (other !== this)
          queueMicrotask(() => channels.has(other) && other.onmessage?.({ data }));
    }
    close = () => channels.delete(this);
  }
  return FakeChannel;
}

export class FakeSite {
  readonly storage = new FakeStorage();
  readonly window = new EventTarget();
  readonly tokenRequests: Record<string, string>[] = [];
  allowsAnonymous = true;
  suspendedSiteKey: string | undefined;
  /** The server answers requests for tokens after this promise. */
  delay: Promise<void> | undefined;

  constructor() {
    vi.useFakeTimers();
    vi.stubGlobal("document", new EventTarget());
    vi.stubGlobal("window", this.window);
    vi.stubGlobal("localStorage", this.storage);
    vi.stubGlobal("sessionStorage", new FakeStorage());
    vi.stubGlobal("BroadcastChannel", createChannelClass());
    vi.stubGlobal("fetch", async (_url: string, { body }: { body: string }) => {
      const answer = this.#issueToken(JSON.parse(body));
      await this.delay;
      return { ...answer, headers: new Headers(), text: async () => JSON.stringify(answer.body) };
    });
  }

  /** A token is `PERSON/NUMBER`. */
  #issueToken(request: Record<string, string>) {
    const number = this.tokenRequests.push(request);
    if (this.suspendedSiteKey && request.siteKey === this.suspendedSiteKey)
      return { status: 403, body: { reason: "site_suspended" } };
    const [, claims, signature] = request.identityToken?.split(".") ?? [];
    if (claims && signature !== "good")
      return {
        status: 401,
        body: { reason: signature === "expired" ? "identity_expired" : "identity_signature" },
      };
    if (!claims && !this.allowsAnonymous)
      return { status: 403, body: { reason: "anonymous_not_allowed" } };
    const customer = claims ? { id: JSON.parse(atob(claims)).sub } : undefined;
    const id =
      customer?.id ?? /^guest\d+/.exec(request.previousToken ?? "")?.[0] ?? `guest${number}`;
    const expiresAt = new Date(Date.now() + TOKEN_LIFETIME_MS).toISOString();
    return { ok: true, body: { token: `${id}/${number}`, expiresAt, subject: { id }, customer } };
  }

  async openTab(options: Partial<FrontdeskOptions> = {}): Promise<FakeTab> {
    const tab = new FakeTab(options);
    await settle();
    return tab;
  }
}

export class FakeTab {
  readonly server = new FakeChatServer();
  readonly desk: Frontdesk;
  readonly warnings: Warning[] = [];
  resets = 0;

  constructor(options: Partial<FrontdeskOptions>) {
    const { WebSocket } = this.server;
    this.desk = new Frontdesk("https://host/chat/", {
      siteKey: "pk",
      transport: "websocket",
      WebSocket,
      ...options,
    });
    this.desk.on("warning", (warning) => this.warnings.push(warning));
    this.desk.on("error", () => {});
    this.desk.on("reset", () => this.resets++);
  }

  get socket() {
    return this.server.lastSocket;
  }

  get texts(): string[] | undefined {
    return this.desk.state.chat?.messages.map((message) => message.text);
  }

  /** Welcomes the newest connection, and resolves with its Hello. */
  async accept(welcome: Welcome = {}) {
    await settle();
    const hello = await acceptClient(this.socket, {
      participant: VISITOR,
      pingInterval: "86400s",
      ...welcome,
    });
    await settle();
    return hello;
  }

  /** Starts a chat, which the server stores with its first message as event 1. */
  async startChat(text: string) {
    const started = this.desk.start({ text });
    await settle();
    if (this.desk.state.connection !== "online") await this.accept();
    const frame = this.socket.takeFrame("start");
    const { conversationId, firstMessage } = frame.start;
    const { clientMsgId = "" } = firstMessage ?? {};
    this.socket.replyToFrame(frame, { conversation: { conversationId, headSeq: 1 } });
    this.pushEvent(1, { by: VISITOR, message: firstMessage && { clientMsgId, text } });
    await settle();
    return started;
  }

  /** `newState` is the whole state, if the event has changed it. */
  pushEvent(
    seq: number,
    body: Partial<ConversationEvent>,
    newState?: Partial<ConversationState>,
  ): void {
    const conversationId = this.desk.state.chat?.id ?? "";
    const event = { conversationId, seq, at: new Date().toISOString(), ...body };
    const state = newState && { conversationId, headSeq: seq, ...newState };
    this.socket.pushFrames({ event: { event, previousSeq: seq - 1, ...(state && { state }) } });
  }
}

/** Lets the clients and their tabs finish all that needs no time. */
export async function settle(): Promise<void> {
  await vi.advanceTimersByTimeAsync(0);
  await runPendingPromises();
}
