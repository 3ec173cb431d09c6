import { expect, it } from "vitest";
import { factsOfSummary, summaryFactsOfEvent } from "./chat-facts.js";
import type { ConversationEvent } from "./generated/schema.js";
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

it("reads the same turn from a summary and from events", () => {
  const factsOf = (body: Partial<ConversationEvent>) =>
    summaryFactsOfEvent({ conversationId: "c", seq: 1, ...body } as ConversationEvent);
  for (const [wakesOn, customerState] of [
    ["WAKES_ON_REPLY", "your-turn"],
    ["WAKES_ON_TIME", "in-progress"],
  ] as const) {
    const [snoozed, expected] = [{ wakesOn }, { phase: "snoozed", customerState }];
    expect(factsOf({ snoozed })).toMatchObject(expected);
    expect(
      factsOfSummary({ conversationId: "c", phase: "CONVERSATION_PHASE_SNOOZED", snoozed }),
    ).toMatchObject(expected);
  }
  expect(factsOf({ queued: { queue: "general" } })).toMatchObject({
    phase: "waiting",
    customerState: "in-progress",
  });
});
