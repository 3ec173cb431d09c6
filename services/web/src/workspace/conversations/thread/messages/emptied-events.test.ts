import { expect, it } from "vitest";
import { applyEvents, createChat } from "../../../store/chat/fake-chat";
import type { StaffChat } from "../../../store/chat/staff-chat";
import { ada, alex } from "../../../store/fake-browser";
import { findEditedText } from "../actions/note-edits";
import { createThreadItems } from "./thread-items";

const listNotices = (chat: StaffChat) =>
  createThreadItems([chat], [], alex).flatMap((item) =>
    item.kind === "events" ? item.events : [],
  );

it("shows one line for a removed message and its edited subject", () => {
  const chat = createChat(alex);
  applyEvents(
    chat,
    { started: {} },
    { by: ada, message: { text: "Secret" } },
    { subjectChanged: { subject: "Secret", sourceSeq: 2 } },
  );
  expect(listNotices(chat).map(({ seq }) => seq)).toEqual([3]);

  applyEvents(chat, { messageRemoved: { seq: 2 } }, { messageRemoved: { seq: 3 } });

  expect(listNotices(chat).map(({ seq }) => seq)).toEqual([4]);
  expect(JSON.stringify([chat.events, chat.ticket.subject])).not.toContain("Secret");
});

it("forgets the edit of a removed note", () => {
  const chat = createChat(alex);
  applyEvents(chat, { note: { text: "Old" } }, { noteEdited: { noteSeq: 1, text: "New" } });
  expect(findEditedText(chat.events, chat.events[0])).toBe("New");

  applyEvents(chat, { messageRemoved: { seq: 1 } }, { messageRemoved: { seq: 2 } });

  expect(findEditedText(chat.events, chat.events[0])).toBeUndefined();
});

it("does not show an erased company as a cleared one", () => {
  const chat = createChat(alex);
  applyEvents(chat, { started: {} }, { companyChanged: {} }, { erased: {} });
  const { conversationId = "", at = "" } = chat.events[0] ?? {};

  chat.addEarlierEvents([{ conversationId, at, seq: 2, companyChanged: {} }], false);

  expect(listNotices(chat).map(({ seq }) => seq)).toEqual([3]);
});
