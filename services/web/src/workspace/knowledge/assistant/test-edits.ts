// Completes a test before it is run or saved. Pure.

import type { AssistantTest, ExpectedReply, TriedReply } from "@frontdesk/client/api";

/** Leaves out the lesser offers and the exact wording, which change without harm. */
export function expectationOf(reply: TriedReply): ExpectedReply {
  const { outcome, articles, passages, steps, messages } = reply;
  const argumentLines = outcome === "confirm" ? messages?.at(-1)?.match(/^- .+/gm) : undefined;
  return {
    outcome,
    articles: outcome === "offer" ? articles?.slice(0, 1) : articles,
    // The form has one line for each.
    passages: passages?.map((text) => text.replace(/\s+/g, " ")),
    action: steps?.findLast(({ data }) => data?.state)?.data?.action,
    contains: argumentLines?.map((line) => line.slice(2).replaceAll("\\", "")),
  };
}

/** A turn without an expectation expects the reply that it has got. */
export function withExpectations(test: AssistantTest, replies: TriedReply[]): AssistantTest {
  const turns = test.turns?.map((turn, index) => {
    const reply = replies[index];
    return { ...turn, expect: turn.expect ?? (reply && expectationOf(reply)) };
  });
  return { ...test, turns };
}

/** Adds an empty answer for each action that has none, so that the team can fill it in. */
export function listShopAnswers({ shopAnswers = [] }: AssistantTest, replies: TriedReply[]) {
  const steps = replies.flatMap((reply) => reply.steps ?? []);
  const actions = new Set(steps.flatMap(({ data }) => data?.action ?? []));
  for (const { action = "" } of shopAnswers) actions.delete(action);
  return [...shopAnswers, ...[...actions].map((action) => ({ action, json: "{}" }))];
}
