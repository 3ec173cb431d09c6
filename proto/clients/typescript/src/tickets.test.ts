import { expect, it } from "vitest";
import { factsOfSummary } from "./chat-facts.js";
import { findMissingFields, findPriority } from "./tickets.js";

it("names the priority that the minutes have reached", () => {
  const priorities = [
    { name: "urgent", minutes: 240 },
    { name: "high", minutes: 60 },
    { name: "low", minutes: -60 },
  ];
  const names = [300, 240, 239, 59, 0, -59, -60, -90].map((m) => findPriority(priorities, m)?.name);
  expect(names).toEqual(["urgent", "urgent", "high", ...Array(3).fill(undefined), "low", "low"]);
});

it("finds the required fields without a value", () => {
  const kind = "FIELD_KIND_TEXT" as const;
  const field = (name: string, required: boolean) => ({ name, kind, required });
  const fields = [field("order", true), field("constructor", true), field("cause", false)];
  expect(findMissingFields(fields, { order: "4711" })).toEqual([fields[1]]);
});

it("reads the customer's state and the agent of a snoozed chat from a summary", () => {
  const assignee = { id: "alex" };
  const facts = factsOfSummary({
    conversationId: "c",
    phase: "CONVERSATION_PHASE_SNOOZED",
    customerState: "CUSTOMER_STATE_YOUR_TURN",
    snoozed: { assignee },
  });
  expect(facts).toMatchObject({ phase: "snoozed", customerState: "your-turn", agent: assignee });
});
