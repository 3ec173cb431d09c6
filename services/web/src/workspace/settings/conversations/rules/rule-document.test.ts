import { describe, expect, it } from "vitest";
import {
  createSurveyRule,
  findQuestionUsers,
  formatRange,
  pageOfRule,
  parseRange,
  type Question,
  type Rule,
  type RuleSections,
  toPagePattern,
  withQuestionKind,
  withRuleMoved,
  withTemplate,
  withTrigger,
} from "./rule-document";

const message = { message: { en: "Hello" } };
const rule = (name: string, on: Rule["on"], rest = {}): Rule => ({
  name,
  on,
  do: [message],
  ...rest,
});

it("pageOfRule lists each rule on one page", () => {
  const macro = rule("macro", "hand", { do: [message, "resolve"] });
  const rules = [rule("a", "visit"), rule("b", "hand"), macro, rule("c", "unknown" as Rule["on"])];
  expect(rules.map(pageOfRule)).toEqual(["greetings", "replies", "rules", "rules"]);
});

describe("withTrigger", () => {
  it("drops what the new trigger cannot have, and keeps what the forms do not know", () => {
    const when = { text: ["refund"], attributes: { plan: ["gold"] }, future: 1 };
    const changed = withTrigger(rule("a", "message", { when, note: "kept" }), "unanswered");
    const kept = { attributes: when.attributes, future: 1 };
    expect(changed).toEqual(rule("a", "unanswered", { after: "2m", when: kept, note: "kept" }));
  });

  it("keeps a delay only where there is one", () => {
    const late = rule("a", "late", { after: "5m", when: { queue: ["general"] } });
    expect(withTrigger(late, "unanswered").after).toBe("5m");
    expect(withTrigger(late, "resolved").after).toBeUndefined();
    expect(withTrigger(late, "hand")).toStrictEqual(rule("a", "hand"));
  });
});

it("withQuestionKind never leaves both choices and actions", () => {
  const stars: Question = { name: "q", kind: "stars", do: [message] };
  expect(withQuestionKind(stars, "score")).toStrictEqual({ ...stars, kind: "score" });
  const choice = withQuestionKind(stars, "choice");
  expect(choice).toStrictEqual({ name: "q", kind: "choice", choices: [{ name: "choice" }] });
  expect(withQuestionKind(choice, "text")).toStrictEqual({ name: "q", kind: "text" });
});

describe("ranges", () => {
  it.each(["2..", "..3", "0..6", "..0", "5", undefined])("keep %s", (range) => {
    expect(formatRange(parseRange(range))).toBe(range);
  });

  it("read a single number as both ends", () => {
    expect(parseRange("5")).toEqual({ min: 5, max: 5 });
  });
});

it("toPagePattern turns a part of an address into a pattern, and leaves a pattern alone", () => {
  expect(["/cart", "*.pdf"].map(toPagePattern)).toEqual(["*/cart*", "*.pdf"]);
});

it("withTemplate overwrites no rule and no question", () => {
  const own: Question = { name: "email", kind: "email", text: { en: "Mine" } };
  const site = { rules: [rule("a", "hand"), rule("a 2", "hand")], questions: [own] };
  const template: RuleSections = {
    rules: [rule("a", "late")],
    questions: [{ name: "email", kind: "email" }],
  };
  const rules = [...site.rules, rule("a 3", "late")];
  expect(withTemplate(site, template)).toEqual({ rules, questions: [own] });
});

describe("createSurveyRule", () => {
  it("asks a second survey after the answer to the first", () => {
    const first = { name: "a", ...createSurveyRule("rating", []) };
    expect(first.on).toBe("resolved");
    const second: Omit<Rule, "name"> = {
      on: "answered",
      when: { question: ["rating"] },
      do: [{ ask: "nps" }],
    };
    expect(createSurveyRule("nps", [first])).toEqual(second);
    const third = createSurveyRule("offers", [first, { name: "b", ...second }]);
    expect(third.when).toEqual({ question: ["nps"] });
  });

  it("does not wait for a question of a later day", () => {
    const tomorrow = rule("a", "resolved", { after: "1d", do: [{ ask: "rating" }] });
    expect(createSurveyRule("nps", [tomorrow]).on).toBe("resolved");
  });
});

it("withRuleMoved skips the rules of other pages", () => {
  const [first, greeting, last] = [rule("a", "resolved"), rule("b", "visit"), rule("c", "rated")];
  expect(withRuleMoved([first, greeting, last], last, -1)).toEqual([last, greeting, first]);
  expect(withRuleMoved([first, greeting, last], last, 1)).toEqual([first, greeting, last]);
});

it("findQuestionUsers finds rules, conditions and choices, but not the question itself", () => {
  const choices = [{ name: "again", do: [{ ask: "topic" }] }];
  const questions: Question[] = ["topic", "other"].map((name) => ({
    name,
    kind: "choice",
    choices,
  }));
  const asks = rule("asks", "started", { do: [message, { ask: "topic" }] });
  const waits = rule("waits", "answered", { when: { question: ["topic"] } });
  const users = findQuestionUsers("topic", {
    rules: [asks, waits, rule("x", "hand")],
    questions,
  });
  expect(users).toEqual({ rules: [asks, waits], questions: [questions[1]] });
});
