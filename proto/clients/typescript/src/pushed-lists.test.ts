import { expect, it } from "vitest";
import { applyListPush, applyViewsPush, type PushedList } from "./pushed-lists.js";

const row = (conversationId: string, sortValue: number) => ({
  conversation: { conversationId },
  sortValue,
});
const idsOf = (list: PushedList) => list.rows.map((one) => one.conversation.conversationId);

it("orders pushed rows by value and id, and forgets them at a snapshot", () => {
  const first = applyListPush(undefined, { rows: [row("a", 1), row("b", 1), row("c", -2)] });
  const second = applyListPush(first, { rows: [row("c", 5)], removedIds: ["b"] });
  const third = applyListPush(second, { isSnapshot: true, rows: [row("d", 0)] });

  expect([first, second, third].map(idsOf)).toEqual([["b", "a", "c"], ["c", "a"], ["d"]]);
});

it("keeps the views when only their counts change", () => {
  const views = applyViewsPush([], { views: [{ viewId: "mine" }], unresolvedCounts: [3] });

  expect(applyViewsPush(views, { unresolvedCounts: [0] })).toEqual([
    { viewId: "mine", unresolvedCount: 0 },
  ]);
});
