// Tests a visitor's chat through the public API.

import { beforeEach, describe, expect, it, vi } from "vitest";
import { hasOpenChat, Rejected } from "./index.js";
import { FakeSite, type FakeTab, settle, VISITOR } from "./testing/fake-site.js";

const ALEX = { kind: "PARTICIPANT_KIND_AGENT", id: "alex" } as const;
let site: FakeSite;

beforeEach(() => {
  site = new FakeSite();
});

describe("starting a chat", () => {
  it("connects only then, below the base URL's path, and shows the text at once", async () => {
    const tab = await site.openTab();
    expect(site.tokenRequests).toEqual([]);
    void tab.desk.start({ text: "Hello" });
    expect([tab.texts, tab.desk.state.chat?.state.phase]).toEqual([["Hello"], "starting"]);
    await settle();
    expect(tab.socket.url).toBe("wss://host/chat/v1/ws");
  });

  it("warns once while the server is unreachable, and starts the chat when it is back", async () => {
    const tab = await site.openTab();
    const workingFetch = fetch;
    vi.stubGlobal("fetch", () => Promise.reject(new TypeError("fetch failed")));

    void tab.desk.start({ text: "Hello" });
    await settle();
    expect(tab.warnings).toEqual([]);
    await vi.advanceTimersByTimeAsync(120_000);
    const message = "failed to connect to https://host/chat (no answer), retrying";
    expect(tab.warnings).toEqual([{ code: "unreachable", message }]);

    vi.stubGlobal("fetch", workingFetch);
    site.window.dispatchEvent(new Event("online"));
    await tab.accept();
    expect(tab.socket.takeFrame("start").start.firstMessage?.text).toBe("Hello");
  });

  it("takes the id's time from the server when the local clock is wrong", async () => {
    const tab = await site.openTab();
    const serverTimeMs = Date.now() - 13 * 3_600_000;
    void tab.desk.start({ text: "Hello" });
    tab.desk.state.chat?.send("More");
    await tab.accept({ serverTime: new Date(serverTimeMs).toISOString() });
    const { conversationId } = tab.socket.takeFrame("start").start;
    expect(Number.parseInt(conversationId.replace("-", "").slice(0, 12), 16)).toBe(serverTimeMs);
    expect([tab.desk.state.chat?.id, tab.texts]).toEqual([conversationId, ["Hello", "More"]]);
  });

  it("keeps a refused first message, and holds later ones until a retry succeeds", async () => {
    const tab = await site.openTab();
    const outcome = tab.desk.start({ text: "Hello" }).catch((error) => error);
    const { chat } = tab.desk.state;
    chat?.send("More");
    await tab.accept();
    const error = { code: "ERROR_CODE_FAILED_PRECONDITION" } as const;
    tab.socket.replyToNext("start", { error });
    expect(await outcome).toBeInstanceOf(Rejected);
    await settle();
    expect(chat?.messages.map((message) => message.status)).toEqual(["failed", "sending"]);
    expect(tab.socket.hasFrame("send")).toBe(false);
    chat?.retry(chat.messages[0]?.id ?? "");
    await settle();
    const conversation = { conversationId: chat?.id ?? "", warnings: ["unknown queue"] };
    tab.socket.replyToNext("start", { conversation });
    await settle();
    expect(tab.socket.takeFrame("send").send.text).toBe("More");
    expect(tab.warnings).toEqual([{ code: "server", message: "unknown queue" }]);
  });
});

describe("a chat", () => {
  let tab: FakeTab;
  let chat: Awaited<ReturnType<FakeTab["startChat"]>>;

  beforeEach(async () => {
    tab = await site.openTab();
    chat = await tab.startChat("Hello");
  });

  it("follows a message from sending to read under one id", async () => {
    const { id, stored } = chat.send("More");
    const status = () => chat.messages.find((message) => message.id === id)?.status;
    await settle();
    expect(status()).toBe("sending");
    tab.socket.replyToNext("send", { sent: { conversationId: chat.id, clientMsgId: id, seq: 2 } });
    expect([await stored, status()]).toEqual([2, "stored"]);
    tab.pushEvent(2, { by: VISITOR, message: { clientMsgId: id, text: "More" } });
    tab.socket.pushFrames({ readReceipt: { conversationId: chat.id, by: ALEX, seq: 2 } });
    expect([status(), tab.texts]).toEqual(["read", ["Hello", "More"]]);
  });

  it("does not take another participant's message with the same id for its own", async () => {
    chat.send({ text: "Mine", id: "same" });
    tab.pushEvent(2, { by: ALEX, message: { clientMsgId: "same", text: "Theirs" } });
    expect(tab.texts).toEqual(["Hello", "Theirs", "Mine"]);
  });

  it("fetches the event of a stored message if it does not arrive", async () => {
    const { id } = chat.send("More");
    await settle();
    tab.socket.replyToNext("send", { sent: { conversationId: chat.id, clientMsgId: id, seq: 2 } });
    await vi.advanceTimersByTimeAsync(3_000);
    expect(tab.socket.takeFrame("subscribe").subscribe.cursor?.seq).toBe(1);
  });

  it("sends the typed text at most once a second, and the last one always", async () => {
    for (const text of ["W", "Wh", "Whe"]) chat.setTyping(true, text);
    await vi.advanceTimersByTimeAsync(999);
    expect(tab.socket.takeFrame("typing").typing.text).toBe("W");
    expect(() => tab.socket.takeFrame("typing")).toThrow();
    await vi.advanceTimersByTimeAsync(5_000);
    expect(tab.socket.takeFrame("typing").typing.text).toBe("Whe");
    expect(tab.socket.takeFrame("typing").typing.typing).toBe(false);
  });

  it("has the question open that the server names", async () => {
    const choice = { kind: "QUESTION_KIND_CHOICE", beforeQueue: true } as const;
    tab.pushEvent(2, { message: { ask: choice } }, { openQuestionSeq: 2 });
    chat.answer("delivery");
    await settle();
    const answer = { askSeq: 2, value: "delivery" };
    expect(tab.socket.takeFrame("send").send.answer).toMatchObject(answer);
    expect(chat.messages.at(-1)).toMatchObject({ answer, status: "sending" });

    // The state comes with the first event of a change, and may name a later one.
    tab.pushEvent(3, { message: { answer } }, { headSeq: 4, openQuestionSeq: 4 });
    expect(chat.state.question).toBeUndefined();
    tab.pushEvent(4, { message: { ask: choice } });
    tab.pushEvent(5, { resolved: {} });
    expect(chat.state.question).toEqual({ ...choice, seq: 4 });
    tab.pushEvent(6, { assistantAsked: {} }, {});
    expect(chat.state.question).toBeUndefined();
  });

  it("takes its state from the server, and never from the events", () => {
    tab.pushEvent(2, { assistantAsked: {} }, { inQuickReplies: true });
    tab.pushEvent(3, { assigned: { agent: ALEX } });
    expect(chat.state).toMatchObject({ phase: "waiting", inQuickReplies: true, agent: undefined });

    // The event is a repeat, but its state is new. An older state then changes nothing.
    tab.pushEvent(3, {}, { phase: "CONVERSATION_PHASE_INBOX", headSeq: 5 });
    tab.pushEvent(4, {}, { phase: "CONVERSATION_PHASE_ASSIGNED" });
    expect(chat.state).toMatchObject({ phase: "inbox", inQuickReplies: undefined });
  });

  it("has its state and the pushes in snapshots that do not change", async () => {
    const before = chat.state;
    tab.pushEvent(
      2,
      { assigned: { agent: ALEX } },
      { phase: "CONVERSATION_PHASE_ASSIGNED", agent: ALEX },
    );
    tab.pushEvent(3, { by: ALEX, message: { text: "Hi" } });
    tab.socket.pushFrames({ typing: { conversationId: chat.id, by: ALEX, typing: true } });
    expect(chat.state).toMatchObject({ phase: "assigned", agent: ALEX, unread: 1, typing: ALEX });
    expect([before.phase, before.events.length]).toEqual(["waiting", 1]);
    expect(chat.state).toBe(chat.state);
    chat.markRead();
    await vi.advanceTimersByTimeAsync(6_000);
    expect(chat.state).toMatchObject({ unread: 0, typing: undefined });
    expect(hasOpenChat("pk")).toBe(true);
    tab.pushEvent(
      4,
      { resolved: { outcome: "OUTCOME_ANSWERED" } },
      { phase: "CONVERSATION_PHASE_RESOLVED" },
    );
    expect([chat.state.phase, hasOpenChat("pk")]).toEqual(["resolved", false]);
  });

  it("yields past and future events once, and ends with the client", async () => {
    tab.pushEvent(2, {});
    const seqs: number[] = [];
    const reading = (async () => {
      for await (const event of chat.events({ after: 1 })) seqs.push(event.seq);
    })();
    for (const seq of [2, 3, 3]) tab.pushEvent(seq, {});
    await settle();
    tab.desk.close();
    await reading;
    expect([seqs, vi.getTimerCount()]).toEqual([[2, 3], 0]);
  });

  it("sends a message with a file after its upload, and later messages after that", async () => {
    const answers = [{ status: 503, headers: new Headers() }, { ok: true }];
    vi.stubGlobal("fetch", async () => ({ ...answers.shift(), text: async () => '{"id":"f1"}' }));
    chat.send({ files: [new File(["x"], "a.txt")] });
    chat.send("Later");
    await settle();
    expect([chat.messages[1]?.attachments[0]?.name, tab.socket.hasFrame("send")]).toEqual([
      "a.txt",
      false,
    ]);
    await vi.advanceTimersByTimeAsync(1_500);
    expect(tab.socket.takeFrame("send").send.attachmentIds).toEqual(["f1"]);
  });
});

describe("the storage", () => {
  it("brings back the visitor, the chat and unsent messages after a reload", async () => {
    const first = await site.openTab();
    const chat = await first.startChat("Hello");
    const { id } = chat.send("Unsent");
    first.desk.close();
    const second = await site.openTab();
    expect([second.desk.state.chat?.id, second.texts]).toEqual([chat.id, ["Unsent"]]);
    expect((await second.accept()).token).toBe("guest1/1");
    expect(second.socket.takeFrame("send").send.clientMsgId).toBe(id);
  });

  it("does not stop the chat when it is full, and warns once", async () => {
    site.storage.setItem = () => {
      throw new Error("full");
    };
    const tab = await site.openTab();
    await tab.startChat("Hello");
    expect([tab.texts, tab.warnings.map((warning) => warning.code)]).toEqual([
      ["Hello"],
      ["storage"],
    ]);
  });

  it("stays empty with `none`", async () => {
    const tab = await site.openTab({ storage: "none" });
    (await tab.startChat("Hello")).send("More");
    expect(site.storage.length).toBe(0);
  });
});
