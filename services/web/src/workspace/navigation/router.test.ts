import { expect, it } from "vitest";
import { parseRoute, routeHref } from "./router";

it("reads the segments and values that it has written", () => {
  const { path, query } = parseRoute(routeHref(["inbox", "a/b?#ü"], { tags: ["&?", 0], q: "" }));
  expect([path, query.getAll("tags"), query.has("q")]).toEqual([["a/b?#ü"], ["&?", "0"], false]);
});

it("accepts damaged addresses", () => {
  expect(parseRoute("#nonsense").feature).toBe("inbox");
  expect(parseRoute("#/customers/%E0").path).toEqual(["%E0"]);
  expect(routeHref(["customers", "a\ud800"])).toBe("#/customers/a");
});
