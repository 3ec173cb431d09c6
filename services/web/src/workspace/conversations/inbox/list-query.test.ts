import { describe, expect, it } from "vitest";
import { applyAddress, type ListQuery, toggleCondition } from "./list-query";

const view: ListQuery = { queue: "sales", tags: ["vip"], order: "LIST_ORDER_DUE" };

describe("the address of a list", () => {
  it("overrides the view, without what the server would reject", () => {
    const address = new URLSearchParams(
      "ratings=0&ratings=2&tags=*&state=LISTED_STATE_RESOLVED&x=1&ratings=x&startedFrom=x",
    );
    expect(applyAddress(view, address)).toEqual({
      queue: "sales",
      ratings: [0, 2],
      state: "LISTED_STATE_RESOLVED",
    });
  });

  it.each([
    ["", "queue", "legal", "queue=legal"],
    ["", "queue", "sales", "queue=*"],
    ["", "tags", "late", "tags=vip&tags=late"],
    ["tags=vip&tags=late", "tags", "late", ""],
  ] as const)("%j with %s %s becomes %j", (before, name, value, after) => {
    expect(`${toggleCondition(view, new URLSearchParams(before), [name, value])}`).toBe(after);
  });
});
