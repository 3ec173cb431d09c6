import { expect, it } from "vitest";
import { ada, alex } from "../store/fake-browser";
import { applyEvents, createChat } from "../store/fake-chat";
import { createThreadItems } from "./thread-items";

it("folds events in a row under the last change of state, but never a person's words", () => {
  const chat = createChat(alex);
  applyEvents(chat, { queued: {} }, { ruleFired: {} }, { assigned: {} }, { tagsChanged: {} });
  applyEvents(chat, { rated: { score: 1 } }, { resolved: {} });
  expect(createThreadItems([chat], [], alex).slice(1)).toMatchObject([
    { headline: { seq: 3 }, events: [{}, {}, {}, {}] },
    { events: [{ seq: 5 }] },
    { events: [{ seq: 6 }] },
  ]);
});

it("merges the messages of linked conversations by time", () => {
  const [chat, linked] = [createChat(alex), createChat(alex, "linked")];
  const write = (text: string) => ({
    by: ada,
    message: { text },
    at: `2026-01-01T00:0${text}:00Z`,
  });
  applyEvents(chat, write("1"), write("3"));
  applyEvents(linked, write("2"), { queued: {} });
  const items = createThreadItems([chat, linked], [], alex).slice(1);
  expect(items).toMatchObject([{ text: "1" }, { text: "2" }, { text: "3" }]);
  expect(new Set(items.map(({ key }) => key)).size).toBe(3);
});
