// The times for snoozing and for sending later, in the agent's time zone. Pure.

const HOUR_MS = 3_600_000;
export const MORNING_HOUR = 9;
const MONDAY = 1;
/** The server's limit, also for a scheduled reply. */
export const MAX_SNOOZE_MS = 365 * 24 * HOUR_MS;

export interface SnoozeTime {
  name: "hour" | "tomorrow" | "nextWeek";
  untilMs: number;
}

export function listSnoozeTimes(now: number): SnoozeTime[] {
  const daysToMonday = (MONDAY - new Date(now).getDay() + 7) % 7 || 7;
  return [
    { name: "hour", untilMs: now + HOUR_MS },
    { name: "tomorrow", untilMs: morningAfter(now, 1) },
    { name: "nextWeek", untilMs: morningAfter(now, daysToMonday) },
  ];
}

/** Counts days of the calendar, because the day of a clock change has 23 or 25 hours. */
function morningAfter(now: number, days: number): number {
  const date = new Date(now);
  date.setHours(MORNING_HOUR, 0, 0, 0);
  return date.setDate(date.getDate() + days);
}

/** "2026-12-31T09:00", as a field for date and time takes it. */
export function toLocalDateTime(timeMs: number): string {
  const offsetMs = new Date(timeMs).getTimezoneOffset() * 60_000;
  return new Date(timeMs - offsetMs).toISOString().slice(0, 16);
}
