import { expect, it } from "vitest";
import { formatDuration, parseDuration } from "./document-durations";

it.each([
  ["2m 30s", 150],
  ["7days", 604_800],
  ["1month 13h 26m 24s", 31 * 86_400],
  ["0s", 0],
  ["5", undefined],
  ["2 people", undefined],
  ["3x", undefined],
])("reads %s", (text, seconds) => expect(parseDuration(text)).toBe(seconds));

it("writes the largest whole unit", () => {
  expect([0, 90, 120, 86_400].map(formatDuration)).toEqual(["0s", "90s", "2m", "1d"]);
});
