import { expect, it } from "vitest";
import { chooseRowClock } from "./row-clock";

const now = Date.UTC(2026, 0, 1);
const at = (minutes: number) => new Date(now + minutes * 60_000).toJSON();

it.each([
  [{}, "2m"],
  [{ waitingSince: at(-9) }, "9m"],
  [{ waitingSince: at(-9), dueTimes: [{ at: at(12) }] }, "in 12m"],
  [{ replyWindowClosesAt: at(30) }, "2m"],
  [{ waitingSince: at(-9), replyWindowClosesAt: at(-1) }, "window closed"],
  [
    { waitingSince: at(-9), replyWindowClosesAt: at(30), dueTimes: [{ at: at(-5) }] },
    "30m to reply",
  ],
  [{ waitingSince: at(-9), replyWindowClosesAt: at(900), dueTimes: [{ at: at(12) }] }, "in 12m"],
  [{ snoozed: {}, dueTimes: [{ at: at(-5) }] }, "5m overdue"],
])("a row with %j shows only %s", (facts, text) => {
  expect(chooseRowClock({ conversationId: "a", lastEventAt: at(-2), ...facts }, now).text).toBe(
    text,
  );
});
