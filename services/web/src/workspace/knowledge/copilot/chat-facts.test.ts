import { expect, it } from "vitest";
import { applyChange, applyEvents, createChat } from "../../store/chat/fake-chat";
import {
  findHandOver,
  listDraftedArticles,
  listOpenQuestions,
  translatedLanguage,
} from "./chat-facts";

const me = { kind: "PARTICIPANT_KIND_AGENT", id: "me" } as const;
const bot = { ...me, id: "bot" };
const ask = (text: string) =>
  ({ by: { kind: "PARTICIPANT_KIND_VISITOR" }, message: { text } }) as const;
const reply = { by: me, message: { text: "Hallo" } };

it("keeps a hand-over and its questions open until the agent replies", () => {
  const [chat, offer] = [createChat(me), { ...reply, by: bot }];
  applyChange(
    chat,
    { phase: "CONVERSATION_PHASE_ASSIGNED", agent: me, assignee: me },
    ...["a", "b", "c", "d"].flatMap((text) => [ask(text), offer]),
    { transferred: {} },
    { assigned: { agent: me } },
  );
  expect([findHandOver(chat, "me"), listOpenQuestions(chat, "me")]).toEqual([9, [..."abcd"]]);
  applyEvents(chat, reply);
  expect([findHandOver(chat, "me"), listOpenQuestions(chat, "me")]).toEqual([undefined, ["d"]]);
});

it("has no summary for a short thread", () => {
  const chat = createChat(me);
  const state = { phase: "CONVERSATION_PHASE_ASSIGNED", agent: me, assignee: me } as const;
  const offer = { ...reply, by: bot };
  applyChange(chat, state, ask("a"), offer, ask("b"), offer, { transferred: {} });
  expect(findHandOver(chat, "me")).toBeUndefined();
});

it("takes an original only from the writer of the reply", () => {
  const chat = createChat(me);
  const note = { clientMsgId: "n", text: "Hello", translatedSeq: 1, translationLanguage: "ja" };
  applyEvents(chat, reply, { by: bot, note });
  expect(translatedLanguage(chat)).toBe("");
  applyEvents(chat, { by: me, note });
  expect(translatedLanguage(chat)).toBe("ja");
});

it("has a draft from the articles that the assistant has not sent, until the team replies", () => {
  const found = { assistantReplied: { offeredArticles: ["a", "b"] } };
  const [email, chat] = [createChat(me), createChat(me)];
  applyEvents(email, ask("Gifts?"), found);
  applyEvents(chat, ask("Gifts?"), found, { by: bot, message: { text: "Choose", ask: {} } });
  expect([listDraftedArticles(email), listDraftedArticles(chat)]).toEqual([["a", "b"], []]);

  applyEvents(email, reply);
  expect(listDraftedArticles(email)).toEqual([]);
});
