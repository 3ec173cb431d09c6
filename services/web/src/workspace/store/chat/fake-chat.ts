// A conversation without a server, for tests.

import type { ConversationEvent, ConversationState, Participant } from "@frontdesk/client/staff";
import { FileContents } from "../../../ui/files/stored-files";
import { StaffChat } from "./staff-chat";

export const createChat = (me: Participant, id = "c") =>
  new StaffChat(id, {
    rights: { mayEdit: true, mayPick: true },
    me: () => me,
    onChange: () => {},
    sendTyping: () => {},
    saveDraft: () => {},
    contents: new FileContents("test"),
    uploadFile: async () => ({ id: "file" }),
  });

export function applyEvents(chat: StaffChat, ...bodies: Partial<ConversationEvent>[]): void {
  for (const body of bodies) {
    const seq = (chat.events.at(-1)?.seq ?? 0) + 1;
    chat.applyEvent({ conversationId: chat.id, seq, at: "2026-01-01T00:00:00Z", ...body });
  }
}

/** Applies a whole new state, and then the events that have led to it, as the server sends them. */
export function applyChange(
  chat: StaffChat,
  state: Partial<ConversationState>,
  ...bodies: Partial<ConversationEvent>[]
): void {
  const headSeq = (chat.events.at(-1)?.seq ?? 0) + bodies.length;
  chat.applyConversationState({ conversationId: chat.id, headSeq, ...state });
  applyEvents(chat, ...bodies);
}
