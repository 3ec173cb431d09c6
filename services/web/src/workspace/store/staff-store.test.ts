import { type ConversationState, HttpError, type ServerFrame } from "@frontdesk/client/staff";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type FakeChatServer, runPendingPromises } from "../../fuzz/client-test-helpers";
import { resolveConversation } from "../conversations/thread/actions/conversation-changes";
import {
  ada,
  alex,
  connectAsParticipant,
  createFakeSession,
  installFakeBrowser,
  pushEvents,
  sam,
} from "./fake-browser";
import { StaffStore } from "./staff-store";

const OWN_CHAT: ConversationState = {
  conversationId: "c1",
  phase: "CONVERSATION_PHASE_ASSIGNED",
  visitor: ada,
  agent: alex,
};

let server: FakeChatServer;

/** Answers the next request of this kind. */
async function reply(kind: string, frame: ServerFrame): Promise<void> {
  await runPendingPromises();
  server.lastSocket.replyToNext(kind, frame);
  await runPendingPromises();
}

async function connectStore(answer: ServerFrame, participant = alex) {
  const store = new StaffStore(createFakeSession(participant));
  await connectAsParticipant(server, participant);
  await reply("listConversations", answer);
  return store;
}

const createStore = (participant = alex, conversations: ConversationState[] = []) =>
  connectStore({ conversationList: { conversations } }, participant);

beforeEach(() => {
  server = installFakeBrowser();
});

it("repeats a call whose token a new password has ended", async () => {
  const store = await createStore();
  store.session.call = vi.fn().mockRejectedValueOnce(new HttpError(401)).mockResolvedValue({});
  const answer = store.call("ListViews", {});
  await store.changeOwnAccount(async () => {
    await runPendingPromises();
    Object.assign(store.session, { currentToken: "new" });
  });
  expect(await answer).toEqual({});
});

it("asks once for a recent sign-in, and repeats the calls only if it gets one", async () => {
  const store = await createStore();
  const demand = Object.assign(new HttpError(403), { reason: "recent_sign_in_required" });
  const call = vi.fn().mockRejectedValue(demand);
  store.session.call = call;

  const cancelled = store.call("CreateApiKey", {});
  await runPendingPromises();
  store.signInDemand?.finish(false);
  await expect(cancelled).rejects.toBe(demand);

  const answers = Promise.all([store.call("CreateApiKey", {}), store.call("ExportRecords", {})]);
  await runPendingPromises();
  call.mockResolvedValue({});
  store.signInDemand?.finish(true);
  expect(await answers).toEqual([{}, {}]);
  expect(store.signInDemand).toBeUndefined();
});

it("does not keep Resolve for the next connection", async () => {
  const store = await createStore(alex, [OWN_CHAT]);
  const props = { store, chat: store.chats.open("c1") };
  expect(await resolveConversation(props)).toBe(true);
  server.lastSocket.closeByServer(4000);
  await runPendingPromises();
  expect(store.toast?.text).toContain("Not connected");
  expect(await resolveConversation(props)).toBe(false);
  await vi.advanceTimersByTimeAsync(2_000);
  await connectAsParticipant(server, alex);
  expect(server.lastSocket.hasFrame("resolve")).toBe(false);
});

it("forgets the draft of an erased conversation", async () => {
  const store = await createStore(alex, [OWN_CHAT]);
  const chat = store.chats.open("c1");
  chat.draft = "Dear Ada";
  store.drafts.saveDraft(chat);
  store.chats.handleState({ ...OWN_CHAT, erased: true });
  expect(chat.draft).toBe("");
  expect((await createStore()).chats.open("c1").draft).toBe("");
});

it("keeps the drafts of conversations and rooms over a holiday, until the sign-out", async () => {
  const store = await createStore(alex, [OWN_CHAT]);
  const chat = store.chats.open("c1");
  chat.draft = "Dear Ada";
  store.drafts.saveDraft(chat);
  store.drafts.saveRoomDraft("r1", { text: "Hello, team", mentionedColleagues: [] });

  vi.setSystemTime(Date.now() + 21 * 24 * 3_600_000);
  const later = await createStore();

  expect(later.chats.open("c1").draft).toBe("Dear Ada");
  expect(later.drafts.readRoomDraft("r1").text).toBe("Hello, team");
  later.drafts.removeAllDrafts();
  expect(later.drafts.readRoomDraft("r1").text).toBe("");
});

describe("loading the agent's chats", () => {
  const busy = { error: { code: "ERROR_CODE_UNAVAILABLE", retryable: true } } as const;

  it("repeats the request until the server answers", async () => {
    const store = await connectStore(busy);
    await vi.advanceTimersByTimeAsync(1_000);
    await reply("listConversations", { conversationList: { conversations: [OWN_CHAT] } });
    expect(store.chats.own.map((chat) => chat.id)).toEqual(["c1"]);
  });

  it("sends one request for each connection", async () => {
    await connectStore({ error: { ...busy.error, retryAfter: "20s" } });
    server.lastSocket.closeByServer(4000);
    await vi.advanceTimersByTimeAsync(2_000);
    await connectAsParticipant(server, alex);
    await reply("listConversations", { conversationList: {} });
    await vi.advanceTimersByTimeAsync(30_000);
    expect(server.lastSocket.hasFrame("listConversations")).toBe(false);
  });

  it("stops and shows an error when the server rejects the request", async () => {
    const store = await connectStore({ error: { code: "ERROR_CODE_INTERNAL" } });
    expect(store.toast?.text).toBeDefined();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(server.lastSocket.hasFrame("listConversations")).toBe(false);
  });
});

describe("joining a colleague's chat", () => {
  it("joins after an invitation, can reply as a guest, and leaves", async () => {
    const store = await createStore();
    server.lastSocket.pushFrames({
      invitation: { conversationId: "c2", by: sam, note: "Please help", visitor: ada },
    });
    expect(store.staffRequestList.requests).toMatchObject([
      { kind: "invitation", colleagueName: "Sam", text: "Please help" },
    ]);

    void store.joinChat("c2");
    const state = { ...OWN_CHAT, conversationId: "c2", agent: sam, guests: [alex] };
    await reply("join", { conversation: state });
    expect(store.staffRequestList.requests).toEqual([]);
    expect(store.chats.own[0]).toMatchObject({
      id: "c2",
      role: "guest",
      allowedModes: ["reply", "note"],
    });
    expect(server.lastSocket.takeFrame("subscribe").subscribe.cursor).toEqual({
      conversationId: "c2",
      seq: 0,
    });
  });

  it("keeps an invitation and shows an error when joining fails", async () => {
    const store = await createStore();
    server.lastSocket.pushFrames({ invitation: { conversationId: "c2", by: sam } });
    void store.joinChat("c2");
    await reply("join", {
      error: { code: "ERROR_CODE_FAILED_PRECONDITION", reason: "limit_reached" },
    });
    expect(store.staffRequestList.requests).toHaveLength(1);
    expect(store.toast?.text).toMatch(/no room for another/);
  });

  it("subscribes again after joining a chat that it had left", async () => {
    const state = { ...OWN_CHAT, agent: sam, guests: [alex] };
    const store = await createStore(alex, [state]);
    await reply("subscribe", { conversation: state });
    pushEvents(server, "c1", [{ message: {} }, { guestLeft: { agent: alex } }], {
      ...state,
      guests: [],
    });
    expect(store.chats.own).toEqual([]);
    void store.joinChat("c1");
    await reply("join", { conversation: { ...state, headSeq: 3 } });
    expect(server.lastSocket.takeFrame("subscribe").subscribe.cursor?.seq).toBe(2);
  });
});

describe("followed conversations", () => {
  const countFrames = (kind: string) =>
    server.lastSocket.receivedFrames.filter((frame) => kind in frame).length;

  it("stay few, but keep the own chat, the shown one and a draft", async () => {
    const { chats } = await createStore(alex, [OWN_CHAT]);
    chats.select(chats.open("shown"));
    chats.open("draft").draft = "Dear";
    for (let number = 0; number < 1_100; number += 1) chats.open(`read-${number}`);
    await runPendingPromises();
    expect(countFrames("subscribe") - countFrames("unsubscribe")).toBe(34);
    expect(chats.all.slice(0, 3).map((chat) => chat.id)).toEqual(["c1", "shown", "draft"]);
  });

  it("do not use up the rate limit when many are assigned at once", async () => {
    await createStore();
    for (let number = 0; number < 200; number += 1)
      server.lastSocket.pushFrames({ assignment: { conversationId: `mail-${number}` } });
    await vi.advanceTimersByTimeAsync(900);
    expect(countFrames("subscribe")).toBe(5);
  });

  it("count as read once another device has answered", async () => {
    const { chats } = await createStore(alex, [OWN_CHAT]);
    pushEvents(
      server,
      "c1",
      [ada, alex, ada].map((by) => ({ by, message: {} })),
    );
    expect(chats.get("c1")?.unreadCount).toBe(1);
  });

  it("keep the time at which the visitor left when an event brings a state", async () => {
    const { chats } = await createStore(alex, [OWN_CHAT]);
    await reply("subscribe", {
      conversation: { ...OWN_CHAT, visitorLeftAt: "1970-01-01T00:00:01Z" },
    });
    pushEvents(server, "c1", [{ tagsChanged: {} }], { ...OWN_CHAT, tags: ["vip"] });
    expect(chats.get("c1")).toMatchObject({ tags: ["vip"], visitorLeftAt: 1_000 });
  });

  it("ignore an answer that an event has overtaken", async () => {
    const { chats } = await createStore(alex, [OWN_CHAT]);
    pushEvents(server, "c1", [{ message: {} }, { assigned: { agent: sam } }], {
      ...OWN_CHAT,
      agent: sam,
    });
    chats.follow({ ...OWN_CHAT, headSeq: 1 });
    expect(chats.own).toEqual([]);
  });
});

it("sends unsent messages after the next sign-in, but never as another person", async () => {
  const expired = new StaffStore(createFakeSession());
  void expired.client.addToOutbox("m1", "c1", {
    send: { conversationId: "c1", clientMsgId: "m1", text: "Hi" },
  });
  expired.close();
  for (const person of [sam, alex]) {
    await createStore(person);
    expect(server.lastSocket.hasFrame("send")).toBe(person === alex);
  }
});

describe("the agent's status", () => {
  const agent = alex;

  it("shows that the server has set the agent to Away, also after a reload", async () => {
    const store = await createStore();
    void store.setStatus("AGENT_STATUS_ONLINE", "");
    await reply("setStatus", { agentState: { agent, status: "AGENT_STATUS_ONLINE" } });
    const aside = { agent, status: "AGENT_STATUS_AWAY", missedOffers: 3 } as const;
    server.lastSocket.pushFrames({ agentState: aside });
    expect(store.ownStatus.wasSetToAway).toBe(true);

    const again = new StaffStore(createFakeSession());
    await connectAsParticipant(server, alex, { agentState: aside });
    expect(again.ownStatus.wasSetToAway).toBe(true);
    expect(server.lastSocket.hasFrame("setStatus")).toBe(false);

    server.lastSocket.pushFrames({ agentState: { ...aside, missedOffers: 4 } });
    expect(again.ownStatus.wasSetToAway).toBe(true);

    void again.setStatus("AGENT_STATUS_ONLINE", "");
    await reply("setStatus", { agentState: { agent, status: "AGENT_STATUS_ONLINE" } });
    expect(again.ownStatus.wasSetToAway).toBe(false);
  });

  it("restores the status that another tab chose last", async () => {
    const store = await createStore();
    void store.setStatus("AGENT_STATUS_ONLINE");
    server.lastSocket.pushFrames({
      agentState: { agent, status: "AGENT_STATUS_BUSY", connectionCount: 2 },
    });
    await createStore();
    expect(server.lastSocket.takeFrame("setStatus").setStatus.status).toBe("AGENT_STATUS_BUSY");
  });

  it("shows nothing when the agent chose Away during an open offer", async () => {
    const store = await createStore();
    void store.setStatus("AGENT_STATUS_AWAY", "Lunch");
    const away = { agent, status: "AGENT_STATUS_AWAY", reason: "Lunch" } as const;
    await reply("setStatus", { agentState: away });
    server.lastSocket.pushFrames({ agentState: { ...away, missedOffers: 1 } });
    expect(store.ownStatus.wasSetToAway).toBe(false);
  });
});
