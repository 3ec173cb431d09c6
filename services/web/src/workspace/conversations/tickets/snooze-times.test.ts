import { expect, it, vi } from "vitest";
import { listSnoozeTimes, toLocalDateTime } from "./snooze-times";

const timesFrom = (localTime: string) =>
  listSnoozeTimes(new Date(localTime).getTime()).map(({ untilMs }) => toLocalDateTime(untilMs));

it("offers the next Monday, also on a Monday", () => {
  expect(timesFrom("2026-01-05T08:00")).toEqual([
    "2026-01-05T09:00",
    "2026-01-06T09:00",
    "2026-01-12T09:00",
  ]);
});

it("keeps the morning at nine when the clocks change", () => {
  vi.stubEnv("TZ", "Europe/Berlin");
  expect(timesFrom("2026-03-28T23:30")).toEqual([
    "2026-03-29T00:30",
    "2026-03-29T09:00",
    "2026-03-30T09:00",
  ]);
});
