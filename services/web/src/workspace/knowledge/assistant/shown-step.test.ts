// Tests how the staff reads the JSON of an action.

import { expect, test } from "vitest";
import { toReadableLines } from "./shown-step";

test("a result has a line for each value and item, and keeps long numbers", () => {
  const result = '{"orders":[{"id":90071992547409931,"tags":["a 1"]},{"id":2}],"next":null}';

  expect(toReadableLines(result)).toBe(
    "orders:\n• id: 90071992547409931, tags: (a 1)\n• id: 2\nnext: –",
  );
  expect(toReadableLines("[timed out]")).toBe("[timed out]");
});
