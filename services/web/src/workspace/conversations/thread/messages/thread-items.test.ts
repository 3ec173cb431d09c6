import { expect, it } from "vitest";
import { applyEvents, createChat } from "../../../store/chat/fake-chat";
import { ada, alex } from "../../../store/fake-browser";
import { createThreadItems, findQuestion } from "./thread-items";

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

it("finds the oldest message that no person has answered", () => {
  const chat = createChat(alex);
  const ask = (text: string) => ({ by: ada, message: { text } });
  const bot = { kind: "PARTICIPANT_KIND_BOT", id: "assistant" } as const;
  const find = () => {
    const items = createThreadItems([chat], [], alex);
    const { line, isOpen } = findQuestion(items.filter((item) => item.kind === "message"));
    return [line?.text, isOpen];
  };
  const reply = { by: alex, message: { text: "Yes" } };

  applyEvents(chat, ask("a"), reply, ask("b"), { ...reply, by: bot }, ask("c"));
  applyEvents(chat, { by: alex, note: { text: "Later" } });
  expect(find()).toEqual(["b", true]);

  applyEvents(chat, reply);
  expect(find()).toEqual(["c", false]);
});
