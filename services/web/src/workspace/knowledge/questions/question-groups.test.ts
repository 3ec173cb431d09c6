// Tests the counts and the trend of frequent questions.

import { expect, test } from "vitest";
import { groupQuestions } from "./question-groups";

test("an article joins different wordings, and a sample is scaled", () => {
  const questions = [
    { text: "Tastings?", group: 2, at: "2026-01-20" },
    { text: "Money back", group: 1, articleId: "a", at: "2026-01-29" },
    { text: "Refund", group: 2, articleId: "a", at: "2026-01-28" },
    { text: "refund", group: 2, articleId: "a", at: "2026-01-02" },
  ];
  expect(groupQuestions(questions, 10, Date.parse("2026-01-30"))).toMatchObject([
    { count: 30, change: 20, examples: [{ text: "Refund" }, { text: "Money back" }] },
    { count: 10, change: -10, articleId: undefined },
  ]);
});
