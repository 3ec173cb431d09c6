import { describe, expect, it } from "vitest";
import type { Rule, RuleContext } from "./rule-document";
import { describeRule } from "./rule-sentences";

const site: RuleContext = {
  rules: [],
  questions: [{ name: "email", kind: "email", text: { de: "Adresse?", en: "Your address?" } }],
  queues: [{ name: "sales", title: "Sales team" }],
  calendars: [],
  priorities: [{ name: "urgent", title: "Urgent", minutes: 240 }],
  email: { templates: { back: { subject: { en: "Come back" } } } },
};

describe("describeRule", () => {
  it.each<[Omit<Rule, "name">, string]>([
    [
      { on: "late", after: "2m", do: [{ ask: "email" }, "notify"] },
      "When nobody takes a conversation for 2 minutes: ask “Your address?” and alert the supervisors.",
    ],
    [
      { on: "message", when: { text: ["price", "offer"] }, do: [{ queue: "sales" }] },
      "When the customer writes, if the message contains “price” or “offer”: move the conversation to “Sales team”.",
    ],
    [
      { on: "rated", when: { rating: "..2", served: false }, do: [{ tag: "unhappy" }] },
      "When the customer rates a conversation, if the rating is 2 or less and no agent has had the conversation: add the tag “unhappy”.",
    ],
    [
      { on: "visit", after: "15s", when: { page: ["*/cart*"] }, do: [{ invite: {} }] },
      "After 15 seconds on a page, if the page is “…/cart…”: show the greeting.",
    ],
    [
      { on: "resolved", after: "14days", when: { chats: "2.." }, do: [{ email: "back" }] },
      "14 days after a conversation is resolved, if the customer’s number of conversations is 2 or more: send the email “Come back”.",
    ],
    [
      { on: "due", when: { target: ["reply"] }, do: [{ priority: "urgent" }, { webhook: "crm" }] },
      "When a conversation misses an SLA target, if the target is “Next response”: set the priority “Urgent” and call the webhook “crm”.",
    ],
    [
      { on: "hand", do: ["transcript", { snooze: "reply" }] },
      "When an agent picks this rule: email the transcript and snooze the conversation until the customer answers.",
    ],
    [
      JSON.parse('{ "on": "moon", "when": { "phase": 1 }, "do": [{ "howl": "x" }] }'),
      "moon, if phase: howl.",
    ],
    [{ on: "started" }, "When a conversation starts: …."],
  ])("describes %j", (rule, sentence) => {
    expect(describeRule({ name: "a rule", ...rule }, site)).toBe(sentence);
  });
});
