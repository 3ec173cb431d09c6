import type { ConversationState } from "@frontdesk/client/staff";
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
import type { StaffChat } from "../store/staff-chat";
import { loadTicketPages } from "../tickets/ticket-list";
import { ConsoleStore } from "./console-store";

const SNOOZED = { snoozed: { assignee: alex, wakesOn: "WAKES_ON_REPLY" } } as const;

let server: FakeChatServer;

beforeEach(() => {
  server = installFakeBrowser();
});

const ownChat = (conversationId: string): ConversationState => ({
  conversationId,
  phase: "CONVERSATION_PHASE_ASSIGNED",
  visitor: ada,
  agent: alex,
});

async function createStore(...conversations: ConversationState[]) {
  const store = new ConsoleStore(createFakeSession(), () => {});
  await connectAsParticipant(server, alex);
  const newestFirst = conversations.toReversed();
  await replyToNextRequest(server, "listConversations", {
    conversationList: { conversations: newestFirst },
  });
  for (const conversation of conversations)
    await replyToNextRequest(server, "subscribe", { conversation });
  return store;
}

const listedIds = (store: ConsoleStore) =>
  [...store.openChats, ...store.handedOnChats, ...store.finishedChats].map((chat) => chat.id);

describe("a snoozed chat", () => {
  it("is snoozed with the last event that the agent saw, and the next chat is shown", async () => {
    const store = await createStore(ownChat("c1"), ownChat("c2"));
    pushEvents(server, "c1", [{ by: ada, message: { text: "Hi" } }]);
    void store.snoozeChat(store.selectedChat as StaffChat, Date.parse("2026-02-01T09:00:00Z"));
    await runPendingPromises();
    const frame = server.lastSocket.takeFrame("snooze");
    expect(frame.snooze).toEqual({
      conversationId: "c1",
      seenSeq: 1,
      wakesOn: "WAKES_ON_TIME",
      until: "2026-02-01T09:00:00.000Z",
    });
    server.lastSocket.replyToFrame(frame, { done: {} });
    await runPendingPromises();
    expect(store.selectedChatId).toBe("c2");
  });

  it("leaves the list until its assignee has it again", async () => {
    const store = await createStore(ownChat("c1"));
    pushEvents(server, "c1", [SNOOZED]);
    expect(listedIds(store)).toEqual([]);
    expect(store.selectedChat).toMatchObject({
      role: "snoozed-assignee",
      canReply: true,
      isReadOnly: false,
    });

    pushEvents(server, "c1", [{ queued: { reason: "QUEUED_REASON_WAKE_TIME" } }], 2);
    expect(listedIds(store)).toEqual([]);
    expect(store.selectedChat?.canReply).toBe(false);

    pushEvents(server, "c1", [{ assigned: { agent: alex } }], 3);
    expect(store.openChats).toMatchObject([{ id: "c1", role: "assignee", isObserving: false }]);
  });

  it("of a colleague can only be read", async () => {
    const store = await createStore();
    store.openConversation("c9", 0);
    await replyToNextRequest(server, "subscribe", {
      conversation: {
        conversationId: "c9",
        phase: "CONVERSATION_PHASE_SNOOZED",
        snoozed: { assignee: sam },
      },
    });
    expect(store.selectedChat?.isReadOnly).toBe(true);
    store.selectChat(undefined);
    // This event was on its way.
    pushEvents(server, "c9", [{ by: ada, message: { text: "Hi" } }]);
    expect(listedIds(store)).toEqual([]);
  });
});

it("stops following the oldest chats that the agent only looked at", async () => {
  const store = await createStore();
  await vi.advanceTimersByTimeAsync(11_000);
  for (let number = 1; number <= 12; number += 1) store.openConversation(`c${number}`, 0);
  await runPendingPromises();
  expect(server.lastSocket.takeFrame("unsubscribe").unsubscribe.conversationId).toBe("c1");
  expect(server.lastSocket.hasFrame("unsubscribe")).toBe(false);
});

it("sorts by due time when the agent wants it, also after a reload", async () => {
  const store = await createStore(ownChat("c1"), ownChat("c2"));
  pushEvents(server, "c2", [
    { dueTimesChanged: { dueTimes: [{ target: "TARGET_REPLY", at: "2026-02-01T09:00:00Z" }] } },
  ]);
  expect(listedIds(store)).toEqual(["c1", "c2"]);
  store.toggleSortOrder();
  expect(listedIds(store)).toEqual(["c2", "c1"]);
  expect(new ConsoleStore(createFakeSession(), () => {}).sortsByDueTime).toBe(true);
});

it("loads the wanted pages of a list, and lists a ticket once", async () => {
  const store = await createStore();
  const conversations = [ownChat("c1"), ownChat("c2")];
  const call = vi
    .fn()
    .mockResolvedValueOnce({ conversations: [ownChat("c1")], nextPageToken: "2" })
    .mockResolvedValueOnce({ conversations, nextPageToken: "3" });
  store.session.call = call;
  expect(await loadTicketPages(store, "snoozed", 2)).toEqual({ conversations, hasMore: true });
  expect(call.mock.lastCall?.[1]).toMatchObject({ assignee: "me", pageToken: "2" });
});
