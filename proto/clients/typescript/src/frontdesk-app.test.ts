// Tests an app's client in the orders of events that a real server produces only by chance.

import { beforeEach, describe, expect, it, vi } from "vitest";
import type { Warning } from "./frontdesk-types.js";
import type { CustomerInbox } from "./generated/schema.js";
import { FrontdeskApp } from "./index.js";
import { acceptClient, FakeChatServer } from "./testing/fake-chat-server.js";
import { createJwt, FakeSite, settle, VISITOR } from "./testing/fake-site.js";

const AT = "2027-01-01T00:00:00Z";
let site: FakeSite;
let server: FakeChatServer;

beforeEach(() => {
  site = new FakeSite();
  server = new FakeChatServer();
});

async function createApp(customer = "ada"): Promise<FrontdeskApp> {
  const app = new FrontdeskApp("https://host", {
    siteKey: "pk",
    identity: () => createJwt(customer),
    transport: "websocket",
    WebSocket: server.WebSocket,
  });
  await settle();
  return app;
}

async function accept(): Promise<void> {
  await settle();
  await acceptClient(server.lastSocket, { participant: VISITOR, pingInterval: "86400s" });
  await settle();
}

async function reply(...answer: Parameters<FakeChatServer["lastSocket"]["replyToNext"]>) {
  await settle();
  server.lastSocket.replyToNext(...answer);
  await settle();
}

describe("the inbox", () => {
  const row = (conversationId: string, second: number, headSeq = 1) => ({
    conversationId,
    sortedAt: new Date(second * 1000).toISOString(),
    headSeq,
    unreadCount: headSeq,
  });
  const push = (customerInbox: CustomerInbox) => server.lastSocket.pushFrames({ customerInbox });
  const firstPage = { isSnapshot: true, rows: [row("a", 9)], nextPageToken: "2", unreadTotal: 4 };

  async function watch() {
    const { inbox } = await createApp();
    await accept();
    push(firstPage);
    await reply("watchCustomerInbox", { done: {} });
    return { inbox, list: () => inbox.state.rows.map(({ id, unread }) => id + unread) };
  }

  it("prefers the pushes that have overtaken a page", async () => {
    const { inbox, list } = await watch();
    void inbox.loadMore();
    push({ rows: [row("b", 8, 2)], removedIds: ["c"], unreadTotal: 3 });
    expect(list()).toEqual(["a1"]);

    const page = { rows: [row("b", 8), row("c", 7)], unreadTotal: 4 };
    await reply("listCustomerInbox", { customerInbox: page });

    expect([list(), inbox.state.unreadTotal]).toEqual([["a1", "b2"], 3]);
  });

  it("keeps its further pages on the screen until it has loaded them again", async () => {
    const { inbox, list } = await watch();
    void inbox.loadMore();
    await reply("listCustomerInbox", { customerInbox: { rows: [row("b", 8), row("c", 7)] } });

    push(firstPage);
    expect(list()).toEqual(["a1", "b1", "c1"]);
    await reply("listCustomerInbox", { customerInbox: { rows: [row("c", 7)] } });
    expect(list()).toEqual(["a1", "c1"]);
  });

  it("reports a rejection, and asks again if that may help", async () => {
    const { inbox } = await createApp();
    await accept();
    await reply("watchCustomerInbox", { error: { reason: "overloaded", retryable: true } });
    expect(inbox.state.error?.reason).toBe("overloaded");

    await vi.advanceTimersByTimeAsync(2_000);
    expect(server.lastSocket.hasFrame("watchCustomerInbox")).toBe(true);
    push(firstPage);
    expect(inbox.state.error).toBeUndefined();
  });
});

describe("a thread", () => {
  const conversation = { conversationId: "chat", key: "order:1", headSeq: 9 };
  const event = (seq: number, body: object) => ({
    event: { conversationId: "chat", seq, at: AT, by: VISITOR, ...body },
  });

  it("keeps the order of its messages across a reload without a network", async () => {
    const first = await createApp();
    const before = await first.openThread({ key: "order:1" });
    await accept();
    await reply("start", { conversation });
    before.send("One");
    first.close();

    const thread = await (await createApp()).openThread({ key: "order:1" });
    thread.send("Two");
    expect(thread.messages.map(({ text }) => text)).toEqual(["One", "Two"]);

    await accept();
    const sent = JSON.stringify(server.lastSocket.receivedFrames);
    expect([sent.includes("One"), sent.includes("Two")]).toEqual([true, false]);
  });

  it("sends the next message although the first one was rejected", async () => {
    const thread = await (await createApp()).openThread({ key: "order:1" });
    await accept();
    await reply("start", { error: { code: "ERROR_CODE_NOT_FOUND" } });
    thread.send("Pay me directly");
    thread.send("Hello");

    await reply("start", { error: { reason: "message_rejected", details: { explanation: "No" } } });

    expect(thread.messages[0]?.error?.details).toEqual({ explanation: "No" });
    expect(server.lastSocket.takeFrame("start").start).toMatchObject({
      conversationId: "",
      key: "order:1",
      firstMessage: { text: "Hello" },
    });
  });

  it("applies a removal that has overtaken an older page", async () => {
    const thread = await (await createApp()).openThread({ id: "chat" });
    await accept();
    const end = { events: [event(9, { message: { text: "New" } })], hasMore: true };
    await reply("getHistory", { history: end });
    expect(server.lastSocket.takeFrame("subscribe").subscribe.cursor?.seq).toBe(9);

    void thread.loadOlder();
    server.lastSocket.pushFrames({ event: event(10, { messageRemoved: { seq: 2 } }) });
    await reply("getHistory", { history: { events: [event(2, { message: { text: "Secret" } })] } });

    expect(thread.messages.map(({ text, removed }) => removed || text)).toEqual([true, "New"]);
  });
});

describe("a thread in a seller's site", () => {
  const options = { siteKey: "pk_tea", key: "order:1" };
  const listSiteKeys = () => site.tokenRequests.map((request) => request.siteKey);
  const storedText = () => JSON.stringify([...site.storage.items]);

  async function writeWithoutNetwork(): Promise<FrontdeskApp> {
    const app = await createApp();
    (await app.openThread(options)).send("Oolong?");
    await settle();
    return app;
  }

  it("sends its unsent message after a restart, and then leaves nothing behind", async () => {
    (await writeWithoutNetwork()).close();
    expect(listSiteKeys()).toEqual(["pk", "pk_tea"]);

    await createApp();
    await accept();
    await accept();
    const frame = server.lastSocket.takeFrame("start");
    expect(frame.start).toMatchObject({ key: "order:1", firstMessage: { text: "Oolong?" } });
    expect(frame.start).not.toHaveProperty("siteKey");
    await vi.advanceTimersByTimeAsync(1_000);
    expect(storedText()).toContain("pk_tea");

    const conversation = { conversationId: "chat", key: "order:1", headSeq: 1 };
    server.lastSocket.replyToFrame(frame, { conversation });
    await vi.advanceTimersByTimeAsync(30_000);
    expect(storedText()).not.toContain("pk_tea");
  });

  it("reports a suspension, and goes on after it", async () => {
    const app = await createApp();
    const warnings: Warning[] = [];
    app.on("warning", (warning) => warnings.push(warning));
    site.suspendedSiteKey = "pk_tea";

    (await app.openThread(options)).send("Oolong?");
    await settle();
    const error = { reason: "site_suspended" };
    expect(warnings.at(-1)).toMatchObject({ code: "seller-stopped", siteKey: "pk_tea", error });

    site.suspendedSiteKey = undefined;
    await vi.advanceTimersByTimeAsync(30_000);
    await accept();
    expect(JSON.stringify(server.lastSocket.receivedFrames)).toContain("Oolong?");
  });

  it("shares one connection with the other threads of that seller", async () => {
    const app = await createApp();
    for (const siteKey of ["pk_tea", "pk_toys", "pk_tea", "pk"])
      await app.openThread({ ...options, siteKey });

    expect(listSiteKeys()).toEqual(["pk", "pk_tea", "pk_toys"]);
  });

  it("is forgotten when the buyer signs out, or another one signs in", async () => {
    await (await writeWithoutNetwork()).logout();
    expect(storedText()).not.toContain("Oolong");

    (await writeWithoutNetwork()).close();
    expect(storedText()).toContain("Oolong");
    await createApp("bob");
    expect(storedText()).not.toContain("Oolong");
  });
});

describe("a device", () => {
  const device = { platform: "DEVICE_PLATFORM_FCM", token: "phone" } as const;

  /** Registers the device in an earlier run of the app, and returns the later calls of `/v1/frames`. */
  async function registerEarlier(answer: object): Promise<unknown[]> {
    const earlier = await createApp();
    void earlier.registerDevice(device);
    await accept();
    await reply("registerDevice", { done: {} });
    earlier.close();

    const calls: unknown[] = [];
    const issueToken = fetch;
    vi.stubGlobal("fetch", async (url: string, init: { body: string }) => {
      if (!url.endsWith("/v1/frames")) return issueToken(url, init);
      calls.push(JSON.parse(init.body).frames);
      return { ok: true, status: 200, text: async () => JSON.stringify({ frames: [answer] }) };
    });
    return calls;
  }

  const UNREGISTER = [
    { id: 1, hello: { token: "ada/1" } },
    { id: 2, unregisterDevice: { token: "phone" } },
  ];

  it("is unregistered by a sign-out, which empties the storage at once", async () => {
    const calls = await registerEarlier({ id: 2, done: {} });

    const loggingOut = (await createApp()).logout();

    expect(site.storage.length).toBe(0);
    await loggingOut;
    expect(calls).toEqual([UNREGISTER]);
  });

  it("is unregistered when another customer is signed in", async () => {
    const calls = await registerEarlier({ id: 2, done: {} });
    await createApp("bo");
    expect(calls).toEqual([UNREGISTER]);
  });

  it("makes the sign-out reject if the server has kept it", async () => {
    await registerEarlier({ id: 1, error: { code: "ERROR_CODE_UNAUTHENTICATED" } });
    const app = await createApp();
    await expect(app.logout()).rejects.toMatchObject({ code: "ERROR_CODE_UNAUTHENTICATED" });
  });
});
