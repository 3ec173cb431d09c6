import { expect, it } from "vitest";
import { applyChange, createChat } from "../../store/chat/fake-chat";
import { alex } from "../../store/fake-browser";
import { applyFollowedChat } from "./current-rows";

it("shows a row as unread until the reader has read the event that the server names", () => {
  const chat = createChat(alex);
  const isUnread = () => applyFollowedChat({ conversationId: chat.id }, chat).unread;
  const message = { conversationId: chat.id, seq: 2, at: "2026-01-01T00:00:00Z", message: {} };

  applyChange(chat, { phase: "CONVERSATION_PHASE_ASSIGNED" }, { markedUnread: {} });
  expect(isUnread()).toBe(false);
  chat.applyEvent(message, { unreadUntilSeq: 2 });
  expect(isUnread()).toBe(true);
  chat.applyReadReceipt({ conversationId: chat.id, by: alex, seq: 2 });
  expect(isUnread()).toBe(false);
});
