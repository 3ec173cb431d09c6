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
import { BoardStore } from "./board-store";

const ASSIGNED_CHAT: ConversationState = {
  conversationId: "c1",
  phase: "CONVERSATION_PHASE_ASSIGNED",
  queue: "general",
  visitor: ada,
  agent: alex,
};

let server: FakeChatServer;

async function createStore(participant: Participant = sam): Promise<BoardStore> {
  const store = new BoardStore(createFakeSession(), () => {});
  await connectAsParticipant(server, participant);
  return store;
}

/** A board that watches a conversation. */
async function createWatchingStore() {
  const store = await createStore();
  store.watchChat(ASSIGNED_CHAT);
  await replyToNextRequest(server, "subscribe", { conversation: ASSIGNED_CHAT });
  const { selectedChat } = store;
  if (!selectedChat) throw new Error("nothing is watched");
  return { store, selectedChat };
}

beforeEach(() => {
  server = installFakeBrowser();
});

describe("the board", () => {
  it("repeats the request until the server answers", async () => {
    await createStore();
    await replyToNextRequest(server, "watchBoard", {
      error: { code: "ERROR_CODE_UNAVAILABLE", retryable: true },
    });
    await vi.advanceTimersByTimeAsync(1_000);
    await replyToNextRequest(server, "watchBoard", {});
    await vi.advanceTimersByTimeAsync(60_000);
    expect(server.lastSocket.hasFrame("watchBoard")).toBe(false);
  });

  it("is requested on each connection and shows the latest push", async () => {
    const store = await createStore();
    expect(server.lastSocket.takeFrame("watchBoard").watchBoard).toEqual({ enabled: true });
    server.lastSocket.pushFrames(
      { board: { conversations: [ASSIGNED_CHAT] } },
      { board: { conversations: [] } },
    );
    expect(store.latestBoard).toEqual({ conversations: [] });
    expect(store.isAccessDenied).toBe(false);

    server.lastSocket.closeByServer(4000);
    await vi.advanceTimersByTimeAsync(2_000);
    await connectAsParticipant(server, sam);
    expect(server.lastSocket.hasFrame("watchBoard")).toBe(true);
  });

  it("is refused to agents", async () => {
    const store = await createStore(alex);
    expect(store.isAccessDenied).toBe(true);
    expect(server.lastSocket.hasFrame("watchBoard")).toBe(false);
  });
});

describe("watching", () => {
  it("follows only one conversation at a time", async () => {
    const { store } = await createWatchingStore();
    pushEvents(server, "c1", [{ message: { text: "Hello" }, by: ada }]);
    expect(store.selectedChat).toMatchObject({ id: "c1", role: "observer", activeMode: "whisper" });

    store.watchChat({ ...ASSIGNED_CHAT, conversationId: "c2" });
    await runPendingPromises();
    expect(server.lastSocket.takeFrame("unsubscribe").unsubscribe.conversationId).toBe("c1");
    expect(store.selectedChatId).toBe("c2");
  });

  it("never marks messages as read", async () => {
    const { store } = await createWatchingStore();
    pushEvents(server, "c1", [{ message: { text: "Hello" }, by: ada }]);
    await runPendingPromises();
    expect(store.selectedChat?.events).toHaveLength(1);
    expect(server.lastSocket.hasFrame("markRead")).toBe(false);
  });

  it("removes a whisper from the outbox when its event arrives", async () => {
    const { store, selectedChat } = await createWatchingStore();
    store.handleDraftInput(selectedChat, "Offer a refund");
    store.sendDraft(selectedChat);
    await runPendingPromises();
    const frame = server.lastSocket.takeFrame("whisper");
    expect(frame.whisper).toMatchObject({ conversationId: "c1", text: "Offer a refund" });
    expect(server.lastSocket.hasFrame("typing")).toBe(false);
    const { clientMsgId } = frame.whisper;
    server.lastSocket.replyToFrame(frame, { sent: { clientMsgId, seq: 1 } });
    pushEvents(server, "c1", [{ whisper: { clientMsgId, text: "Offer a refund" }, by: sam }]);
    expect(store.getOutboxEntries(selectedChat)).toEqual([]);
  });

  it("changes the role by joining, leaving and taking over", async () => {
    const { store, selectedChat } = await createWatchingStore();
    void store.joinChat("c1");
    await replyToNextRequest(server, "join", { conversation: { ...ASSIGNED_CHAT, guests: [sam] } });
    expect(selectedChat).toMatchObject({ role: "guest", activeMode: "reply" });
    void store.leaveChat(selectedChat);
    await replyToNextRequest(server, "leave", { done: {} });
    pushEvents(server, "c1", [{ guestLeft: { agent: sam } }]);
    expect(selectedChat.role).toBe("observer");
    void store.takeOverChat(selectedChat);
    await replyToNextRequest(server, "takeOver", {
      conversation: { ...ASSIGNED_CHAT, agent: sam },
    });
    expect(selectedChat).toMatchObject({ role: "assignee", activeMode: "reply" });
  });

  it("shows an error when taking over fails", async () => {
    const store = await createStore();
    store.watchChat(ASSIGNED_CHAT);
    const { selectedChat } = store;
    if (!selectedChat) throw new Error("nothing is watched");
    void store.takeOverChat(selectedChat);
    await replyToNextRequest(server, "takeOver", {
      error: { code: "ERROR_CODE_FAILED_PRECONDITION" },
    });
    expect(store.toastText).toMatch(/be online and have a free slot/);
    expect(selectedChat.role).toBe("observer");
  });

  it("keeps following an own conversation after watching stops", async () => {
    const store = await createStore();
    store.watchChat({ ...ASSIGNED_CHAT, agent: sam });
    store.stopWatchingChat();
    await runPendingPromises();
    expect(server.lastSocket.hasFrame("unsubscribe")).toBe(false);
    expect(store.selectedChat).toBeUndefined();
  });
});
