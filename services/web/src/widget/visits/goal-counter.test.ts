// Tests for which groups a browser reports its goals.

import type { GoalGroup } from "@frontdesk/client/api";
import { expect, test, vi } from "vitest";
import { GoalCounter } from "./goal-counter";

function createCounter(goals: string[], canStore = true) {
  const [items, reports] = [new Map<string, string>(), [] as string[]];
  const setItem = (key: string, text: string) => canStore && items.set(key, text);
  vi.stubGlobal("localStorage", { getItem: (key: string) => items.get(key), setItem });
  vi.stubGlobal("document", { hidden: false });
  vi.stubGlobal("fetch", async (_: string, { body }: { body: string }) => {
    const { goal = "join", groups } = JSON.parse(body);
    const name = ({ variant, isRepeat }: GoalGroup) => (isRepeat ? `(${variant})` : variant);
    reports.push([goal, ...groups.map(name)].join(" "));
  });
  const counter = new GoalCounter({ baseUrl: "", siteKey: "pk", siteDocument: { goals } });
  return { counter, reports };
}

test("a browser joins once, reaches a goal once, and leaves after a week", () => {
  const { counter, reports } = createCounter(["buy"]);
  for (const variant of [undefined, { rule: "f0", name: "b" }, { rule: "f0", name: "a" }])
    counter.noteMessage("system", variant);
  counter.reach("buy", 1);
  counter.noteGreeting("cart", "a");
  counter.reach("buy", 1);
  vi.useFakeTimers().advanceTimersByTime(7 * 86_400_000);
  counter.reach("buy", 1);
  const expected = "join b, buy all b, join a, join greeted, buy all (b) a greeted, buy all";
  expect(reports.join(", ")).toBe(expected);
});

test("a browser joins nothing without goals or without storage", () => {
  for (const goals of [[], ["buy"]]) {
    const { counter, reports } = createCounter(goals, goals.length === 0);
    counter.noteMessage("visitor");
    expect(reports).toEqual([]);
  }
});
