import type { ConversationState, Participant } from "@frontdesk/client/staff";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type FakeChatServer, runPendingPromises } from "../../fuzz/client-test-helpers";
import {
  ada,
  alex,
  connectAsParticipant,
  createFakeSession,
  installFakeBrowser,
  pushEvents,
  replyToNextRequest,
  sam,
} from "../store/fake-browser";
import { ConsoleStore } from "./console-store";

const OWN_CHAT: ConversationState = {
  conversationId: "c1",
  phase: "CONVERSATION_PHASE_ASSIGNED",
  visitor: ada,
  agent: alex,
};

let server: FakeChatServer;

async function createStore(
  participant: Participant = alex,
  conversations: ConversationState[] = [],
) {
  const store = new ConsoleStore(createFakeSession(), () => {});
  await connectAsParticipant(server, participant);
  await replyToNextRequest(server, "listConversations", { conversationList: { conversations } });
  return store;
}

beforeEach(() => {
  server = installFakeBrowser();
});

describe("loading the agent's chats", () => {
  const busy = { error: { code: "ERROR_CODE_UNAVAILABLE", retryable: true } } as const;

  it("repeats the request until the server answers", async () => {
    const store = new ConsoleStore(createFakeSession(), () => {});
    await connectAsParticipant(server, alex);
    await replyToNextRequest(server, "listConversations", busy);
    expect(store.isLoaded).toBe(false);
    await vi.advanceTimersByTimeAsync(1_000);
    await replyToNextRequest(server, "listConversations", {
      conversationList: { conversations: [OWN_CHAT] },
    });
    expect(store.isLoaded).toBe(true);
    expect(store.openChats.map((chat) => chat.id)).toEqual(["c1"]);
  });

  it("sends one request for each connection", async () => {
    const store = new ConsoleStore(createFakeSession(), () => {});
    await connectAsParticipant(server, alex);
    await replyToNextRequest(server, "listConversations", {
      error: { ...busy.error, retryAfter: "20s" },
    });
    server.lastSocket.closeByServer(4000);
    await vi.advanceTimersByTimeAsync(2_000);
    await connectAsParticipant(server, alex);
    await replyToNextRequest(server, "listConversations", { conversationList: {} });
    expect(store.isLoaded).toBe(true);
    await vi.advanceTimersByTimeAsync(30_000);
    expect(server.lastSocket.hasFrame("listConversations")).toBe(false);
  });

  it("stops and shows an error when the server refuses the request", async () => {
    const store = new ConsoleStore(createFakeSession(), () => {});
    await connectAsParticipant(server, alex);
    await replyToNextRequest(server, "listConversations", {
      error: { code: "ERROR_CODE_INTERNAL" },
    });
    expect(store.toastText).toBeDefined();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(server.lastSocket.hasFrame("listConversations")).toBe(false);
    expect(store.isLoaded).toBe(false);
  });
});

describe("joining a colleague's chat", () => {
  it("joins after an invitation, can reply as a guest, and leaves", async () => {
    const store = await createStore();
    server.lastSocket.pushFrames({
      invitation: { conversationId: "c2", by: sam, note: "Please help", visitor: ada },
    });
    expect(store.staffRequests).toMatchObject([
      { kind: "invitation", colleagueName: "Sam", text: "Please help" },
    ]);

    void store.joinChat("c2");
    const state = { ...OWN_CHAT, conversationId: "c2", agent: sam, guests: [alex] };
    await replyToNextRequest(server, "join", { conversation: state });
    expect(store.staffRequests).toEqual([]);
    expect(store.selectedChat).toMatchObject({
      id: "c2",
      role: "guest",
      allowedModes: ["reply", "note"],
    });
    expect(server.lastSocket.takeFrame("subscribe").subscribe.cursor).toEqual({
      conversationId: "c2",
      seq: 0,
    });

    const { selectedChat } = store;
    if (!selectedChat) throw new Error("nothing is selected");
    void store.leaveChat(selectedChat);
    await runPendingPromises();
    expect(server.lastSocket.takeFrame("leave").leave).toEqual({ conversationId: "c2" });
  });

  it("keeps an invitation and shows an error when joining fails", async () => {
    const store = await createStore();
    server.lastSocket.pushFrames({ invitation: { conversationId: "c2", by: sam } });
    void store.joinChat("c2");
    await replyToNextRequest(server, "join", { error: { code: "ERROR_CODE_FAILED_PRECONDITION" } });
    expect(store.staffRequests).toHaveLength(1);
    expect(store.toastText).toMatch(/too many guests/);
  });

  it("opens a chat with a mention as an observer, who can only write notes", async () => {
    const store = await createStore();
    server.lastSocket.pushFrames({
      mention: { conversationId: "c3", by: sam, seq: 7, text: "@Alex?" },
    });
    const [request] = store.staffRequests;
    if (!request) throw new Error("no mention");
    store.openStaffRequest(request);
    await replyToNextRequest(server, "subscribe", {
      conversation: { ...OWN_CHAT, conversationId: "c3", agent: sam },
    });
    expect(store.selectedChat).toMatchObject({
      role: "observer",
      allowedModes: ["note"],
      activeMode: "note",
    });
    expect(store.openChats.map((chat) => chat.id)).toEqual(["c3"]);
  });

  it("follows joined chats again after a reload", async () => {
    const first = await createStore();
    first.observeChat("c4", 0);
    await replyToNextRequest(server, "subscribe", {
      conversation: { ...OWN_CHAT, conversationId: "c4", agent: sam },
    });

    await createStore();
    expect(server.lastSocket.takeFrame("subscribe").subscribe.cursor?.conversationId).toBe("c4");
  });

  it("unsubscribes from a chat that it left, and loads all events after joining again", async () => {
    const store = await createStore();
    const state = { ...OWN_CHAT, conversationId: "c2", agent: sam, guests: [alex] };
    store.observeChat("c2", 0);
    await replyToNextRequest(server, "subscribe", { conversation: state });
    pushEvents(server, "c2", [{ message: {} }, { guestLeft: { agent: alex } }]);
    await runPendingPromises();
    expect(server.lastSocket.takeFrame("unsubscribe").unsubscribe.conversationId).toBe("c2");
    expect(store.handedOnChats.map((chat) => chat.id)).toEqual(["c2"]);

    void store.joinChat("c2");
    await replyToNextRequest(server, "join", { conversation: { ...state, headSeq: 3 } });
    await replyToNextRequest(server, "subscribe", { conversation: { ...state, headSeq: 3 } });
    pushEvents(server, "c2", [
      { message: {} },
      { guestLeft: { agent: alex } },
      { guestJoined: { agent: alex } },
    ]);
    expect(store.selectedChat).toMatchObject({ role: "guest", isOpen: true });
    expect(store.selectedChat?.events).toHaveLength(3);
  });

  it("loads all events of a chat that it left before a mention", async () => {
    const store = await createStore();
    server.lastSocket.pushFrames({
      mention: { conversationId: "c2", by: sam, seq: 3, text: "@Alex?" },
    });
    const [request] = store.staffRequests;
    if (!request) throw new Error("no mention");
    store.openStaffRequest(request);
    const state = { ...OWN_CHAT, conversationId: "c2", agent: sam, headSeq: 3 };
    await replyToNextRequest(server, "subscribe", { conversation: state });
    const past = [{ guestJoined: { agent: alex } }, { guestLeft: { agent: alex } }];
    pushEvents(server, "c2", [...past, { note: { mentions: [alex] } }]);
    await runPendingPromises();
    expect(server.lastSocket.hasFrame("unsubscribe")).toBe(false);
    expect(store.selectedChat?.role).toBe("observer");
    expect(store.selectedChat?.events).toHaveLength(3);
  });

  it("removes a chat that the server does not find", async () => {
    const store = await createStore();
    store.observeChat("c5", 0);
    await replyToNextRequest(server, "subscribe", { error: { code: "ERROR_CODE_NOT_FOUND" } });
    expect([...store.openChats, ...store.handedOnChats]).toEqual([]);
  });
});

describe("the agent's own chats", () => {
  it("keep the agent as an observer and then a guest in a warm transfer", async () => {
    const store = await createStore(alex, [OWN_CHAT]);
    const [chat] = store.openChats;
    if (!chat) throw new Error("no chat");
    void store.transferChat(chat, { skill: { skills: { tax: 3 } } }, "Hard one", true);
    await runPendingPromises();
    const frame = server.lastSocket.takeFrame("transfer");
    expect(frame.transfer).toEqual({
      conversationId: "c1",
      skill: { skills: { tax: 3 } },
      note: "Hard one",
      warm: true,
    });
    server.lastSocket.replyToFrame(frame, { done: {} });
    await runPendingPromises();
    expect(chat).toMatchObject({ role: "observer", isTransferring: true });
    store.handleDraftInput(chat, "Mind her temper");

    await replyToNextRequest(server, "subscribe", {
      conversation: { ...OWN_CHAT, phase: "CONVERSATION_PHASE_WAITING", headSeq: 0 },
    });
    pushEvents(server, "c1", [{ assigned: { agent: sam } }, { guestJoined: { agent: alex } }]);
    expect(chat).toMatchObject({ role: "guest", isTransferring: false, agent: sam });
    // A text that was started as a note must not become a reply to the visitor.
    expect(chat.activeMode).toBe("note");
  });

  it("are finished after a supervisor has taken them over", async () => {
    const store = await createStore(alex, [OWN_CHAT]);
    await replyToNextRequest(server, "subscribe", { conversation: OWN_CHAT });
    pushEvents(server, "c1", [
      { released: { agent: alex, reason: "RELEASED_REASON_TAKEN_OVER" }, by: sam },
      { assigned: { agent: sam }, by: sam },
    ]);
    expect(store.openChats).toEqual([]);
    expect(store.handedOnChats.map((chat) => chat.role)).toEqual(["none"]);
  });

  it("send only mentions whose names are still in the note", async () => {
    const store = await createStore(alex, [OWN_CHAT]);
    const [chat] = store.openChats;
    if (!chat) throw new Error("no chat");
    store.chooseComposerMode(chat, "note");
    chat.mentionedColleagues = [
      { id: "sam", name: "Sam" },
      { id: "kim", name: "Kim" },
    ];
    store.handleDraftInput(chat, "See this, @Sam");
    store.sendDraft(chat);
    await runPendingPromises();
    expect(server.lastSocket.takeFrame("addNote").addNote).toMatchObject({
      text: "See this, @Sam",
      mentionAgentIds: ["sam"],
    });
    expect(chat.mentionedColleagues).toEqual([]);
  });
});

describe("the agent's status", () => {
  const agent = alex;

  it("shows that the server has set the agent to Away, also after a reload", async () => {
    const store = await createStore();
    void store.setStatus("AGENT_STATUS_ONLINE", "");
    await replyToNextRequest(server, "setStatus", {
      agentState: { agent, status: "AGENT_STATUS_ONLINE" },
    });
    const aside = { agent, status: "AGENT_STATUS_AWAY", missedOffers: 3 } as const;
    server.lastSocket.pushFrames({ agentState: aside });
    expect(store.wasSetToAway).toBe(true);

    const again = new ConsoleStore(createFakeSession(), () => {});
    await connectAsParticipant(server, alex, { agentState: aside });
    expect(again.wasSetToAway).toBe(true);
    expect(server.lastSocket.hasFrame("setStatus")).toBe(false);

    server.lastSocket.pushFrames({ agentState: { ...aside, missedOffers: 4 } });
    expect(again.wasSetToAway).toBe(true);

    void again.setStatus("AGENT_STATUS_ONLINE", "");
    await replyToNextRequest(server, "setStatus", {
      agentState: { agent, status: "AGENT_STATUS_ONLINE" },
    });
    expect(again.wasSetToAway).toBe(false);
  });

  it("shows nothing when the agent chose Away during an open offer", async () => {
    const store = await createStore();
    void store.setStatus("AGENT_STATUS_AWAY", "Lunch");
    const away = { agent, status: "AGENT_STATUS_AWAY", reason: "Lunch" } as const;
    await replyToNextRequest(server, "setStatus", { agentState: away });
    server.lastSocket.pushFrames({ agentState: { ...away, missedOffers: 1 } });
    expect(store.wasSetToAway).toBe(false);
  });
});
