import { describe, expect, it } from "vitest";
import { filterFromQuery, filterToQuery, filterToRequest } from "./search-filter";

describe("a search filter", () => {
  it("survives the page's address", () => {
    const filter = { q: "a&b=c #退款", tag: "late", to: "2026-03-31" };
    expect(filterFromQuery(`${filterToQuery({ ...filter, name: "" })}&other=1`)).toEqual(filter);
  });

  it("includes the whole last day", () => {
    const request = filterToRequest({ from: "2026-03-01", to: "2026-03-31" });
    expect(request.startedFrom).toBe(new Date(2026, 2, 1).toISOString());
    expect(request.startedBefore).toBe(new Date(2026, 3, 1).toISOString());
  });

  it("leaves out values that the server would reject", () => {
    const request = filterToRequest({ from: "0202-03-01", to: "soon", state: "constructor" });
    expect(request).toEqual(filterToRequest({}));
  });
});
