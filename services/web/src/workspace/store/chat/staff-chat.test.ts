import type { Participant } from "@frontdesk/client/staff";
import { beforeEach, describe, expect, it } from "vitest";
import { ada, alex, sam } from "../fake-browser";
import { applyChange, applyEvents, createChat } from "./fake-chat";
import type { StaffChat } from "./staff-chat";

let chat: StaffChat;

beforeEach(() => {
  chat = createChat(alex);
});

const RESOLVED = { phase: "CONVERSATION_PHASE_RESOLVED" } as const;
const assignedTo = (agent: Participant, ...guests: Participant[]) =>
  ({ phase: "CONVERSATION_PHASE_ASSIGNED", agent, assignee: agent, guests }) as const;

describe("role in a chat", () => {
  it("follows the changes: assignee, none, observer, guest, none", () => {
    applyChange(chat, assignedTo(alex), { started: {}, by: ada }, { assigned: { agent: alex } });
    expect(chat.role).toBe("assignee");
    applyChange(chat, assignedTo(sam), { released: { agent: alex } }, { assigned: { agent: sam } });
    expect(chat).toMatchObject({ role: "none", isOpen: false, canReply: false, canManage: false });
    applyEvents(chat, { agentInvited: { agent: alex }, by: sam });
    expect(chat).toMatchObject({ role: "observer", canReply: false });
    applyChange(chat, assignedTo(sam, alex), { guestJoined: { agent: alex } });
    expect(chat).toMatchObject({ role: "guest", canReply: true });
    applyChange(chat, assignedTo(sam), { guestLeft: { agent: alex, dismissed: true }, by: sam });
    expect(chat.role).toBe("none");
  });

  it("takes a chat back before a reply, if a lost connection has returned it to its queue", () => {
    applyChange(
      chat,
      { phase: "CONVERSATION_PHASE_OFFERED", assignee: alex },
      { released: { agent: alex, reason: "RELEASED_REASON_AGENT_LOST" } },
      { queued: { reason: "QUEUED_REASON_AGENT_LOST" } },
      { offered: { agent: alex } },
    );
    expect(chat).toMatchObject({ canReply: true, needsPickToReply: true });
    applyChange(chat, assignedTo(alex), { assigned: { agent: alex } });
    expect(chat.needsPickToReply).toBe(false);
  });

  it("is none after the chat has ended, also for guests", () => {
    applyChange(chat, assignedTo(sam, alex), { guestJoined: { agent: alex } });
    applyChange(chat, RESOLVED, { resolved: {} });
    expect(chat).toMatchObject({ role: "none", isOpen: false, guests: [] });
  });

  it("lets anybody work on what is not live, and leaves it unread for its assignee", () => {
    applyChange(chat, { phase: "CONVERSATION_PHASE_INBOX" }, { movedToInbox: {} });
    expect(chat.countsAsRead).toBe(true);
    applyChange(chat, { ...RESOLVED, assignee: sam }, { resolved: {} });
    expect(chat).toMatchObject({
      allowedModes: ["reply", "note"],
      canManage: true,
      countsAsRead: false,
    });
  });

  it("allows whispers to a supervisor who is not the assignee", () => {
    chat = createChat(sam);
    chat.isObserving = true;
    applyChange(chat, assignedTo(alex));
    expect(chat.allowedModes).toEqual(["whisper", "note"]);
    applyChange(chat, assignedTo(alex, sam));
    expect(chat.allowedModes).toEqual(["reply", "note", "whisper"]);
    applyChange(chat, assignedTo(sam));
    expect(chat).toMatchObject({ role: "assignee", allowedModes: ["reply", "note"], guests: [] });
  });

  it("stays private if the chat ends between two whispers", () => {
    chat = createChat(sam);
    chat.chosenMode = "whisper";
    applyChange(chat, assignedTo(alex));
    applyChange(chat, RESOLVED);
    expect(chat.activeMode).toBe("note");
  });
});

it("shows events, but takes no state from them", () => {
  applyChange(chat, assignedTo(alex));
  applyEvents(
    chat,
    { queued: {} },
    { ruleFired: { rule: "Slow", actions: ["notify"] } },
    { message: { text: "Hello" }, by: ada },
  );
  expect(chat).toMatchObject({ role: "assignee", flaggedByRule: "", waitingSince: undefined });
  expect(chat.events).toHaveLength(3);
});

describe("a state that arrives late", () => {
  const unassigned = {
    conversationId: "c",
    phase: "CONVERSATION_PHASE_INBOX",
    headSeq: 1,
  } as const;

  it("does not undo a newer state, unless the server has lost that one", () => {
    chat.applyConversationState({ ...unassigned, assignee: alex, headSeq: 2 });
    chat.applyConversationState(unassigned);
    expect(chat.isOwn).toBe(true);
    chat.forgetEvents();
    chat.applyConversationState(unassigned);
    expect(chat.isOwn).toBe(false);
  });

  it("does not undo a newer turn", () => {
    const at = "2026-01-01T00:00:00Z";
    chat.applyEvent({ conversationId: "c", seq: 2, at, message: {} }, { waitingSince: at });
    chat.applyConversationState({ ...unassigned, language: "de" });
    expect(chat).toMatchObject({ waitingSince: at, language: "de" });
    chat.applyConversationState({ ...unassigned, headSeq: 3 });
    expect(chat.waitingSince).toBeUndefined();
  });
});

describe("typing and reading", () => {
  it("shows the last person who typed, never the reader", () => {
    chat.applyTypingPush({ conversationId: "c", by: alex, typing: true });
    expect(chat.typingIndicator.visible).toBe(false);
    chat.applyTypingPush({ conversationId: "c", by: ada, typing: true });
    chat.applyTypingPush({ conversationId: "c", by: sam, typing: true });
    chat.applyTypingPush({ conversationId: "c", by: ada });
    expect(chat).toMatchObject({ typingParticipant: sam, typingIndicator: { visible: true } });
    chat.applyTypingPush({ conversationId: "c", by: sam });
    expect(chat.typingIndicator.visible).toBe(false);
  });

  it("counts only the reader's own read position", () => {
    applyEvents(chat, { message: { text: "Hello" }, by: ada });
    chat.applyReadReceipt({ conversationId: "c", by: sam, seq: 1 });
    expect(chat.unreadCount).toBe(1);
    chat.applyReadReceipt({ conversationId: "c", by: alex, seq: 1 });
    expect(chat.unreadCount).toBe(0);
  });
});
