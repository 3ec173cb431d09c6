// The days that a report covers, and the moments at which they begin in a time zone. Pure.

/** Both days are included, and are written like `2026-11-24`. */
export interface ReportPeriod {
  firstDay: string;
  lastDay: string;
  timeZone: string;
}

export const MAX_PERIOD_DAYS = 366;
export const PERIOD_PRESETS = [
  "today",
  "yesterday",
  "thisWeek",
  "lastWeek",
  "thisMonth",
  "lastMonth",
  "7",
  "30",
  "90",
] as const;
export type PeriodPreset = (typeof PERIOD_PRESETS)[number];

const DAY_MS = 86_400_000;
/** The offsets of all time zones are multiples of this. */
const ZONE_STEP_MS = 900_000;

export function addDays(day: string, count: number): string {
  return new Date(Date.parse(day) + count * DAY_MS).toISOString().slice(0, 10);
}

/** Returns a function that names the day of a moment in the time zone. */
function createDayReader(timeZone: string): (atMs: number) => string {
  const fields = { year: "numeric", month: "2-digit", day: "2-digit" } as const;
  const format = new Intl.DateTimeFormat("en-US", { timeZone, ...fields });
  return (atMs) => {
    const parts = format.formatToParts(atMs);
    const read = (type: string) => parts.find((part) => part.type === type)?.value;
    return `${read("year")}-${read("month")}-${read("day")}`;
  };
}

export function periodOfPreset(
  preset: PeriodPreset,
  timeZone: string,
  nowMs: number,
): ReportPeriod {
  const today = createDayReader(timeZone)(nowMs);
  const between = (firstDay: string, lastDay: string) => ({ firstDay, lastDay, timeZone });
  if (preset === "today") return between(today, today);
  if (preset === "yesterday") return between(addDays(today, -1), addDays(today, -1));

  // A week begins on Monday, as in the busy hours.
  const monday = addDays(today, -((new Date(today).getUTCDay() + 6) % 7));
  if (preset === "thisWeek") return between(monday, today);
  if (preset === "lastWeek") return between(addDays(monday, -7), addDays(monday, -1));

  const startOfMonth = (day: string) => `${day.slice(0, 8)}01`;
  const endOfLastMonth = addDays(startOfMonth(today), -1);
  if (preset === "thisMonth") return between(startOfMonth(today), today);
  if (preset === "lastMonth") return between(startOfMonth(endOfLastMonth), endOfLastMonth);
  return between(addDays(today, 1 - Number(preset)), today);
}

/** Empty if a day is missing, or the period is reversed or too long. */
export function listDays({ firstDay, lastDay }: ReportPeriod): string[] {
  const length = (Date.parse(lastDay) - Date.parse(firstDay)) / DAY_MS + 1;
  // A date field reports the years 2, 20 and 202 while somebody types 2026.
  if (
    ![firstDay, lastDay].every((day) => /^2\d{3}-\d\d-\d\d$/.test(day)) ||
    !(length <= MAX_PERIOD_DAYS)
  )
    return [];
  return Array.from({ length }, (_, index) => addDays(firstDay, index));
}

/** The first moment of a day, in RFC 3339. Some zones skip midnight when their clocks change. */
export function startOfDay(day: string, timeZone: string): string {
  const readDay = createDayReader(timeZone);
  let atMs = Date.parse(day) - DAY_MS;
  while (readDay(atMs + 8 * ZONE_STEP_MS) < day) atMs += 8 * ZONE_STEP_MS;
  while (readDay(atMs) < day) atMs += ZONE_STEP_MS;
  return new Date(atMs).toISOString();
}

/** The moments of a period, for a request. */
export function rangeOfPeriod({ firstDay, lastDay, timeZone }: ReportPeriod) {
  return { from: startOfDay(firstDay, timeZone), to: startOfDay(addDays(lastDay, 1), timeZone) };
}

/** As many days, directly before. */
export function periodBefore(period: ReportPeriod): ReportPeriod {
  const firstDay = addDays(period.firstDay, -listDays(period).length);
  return { ...period, firstDay, lastDay: addDays(period.firstDay, -1) };
}

/** A period that still runs is compared with an equally long part of the one before. */
export function comparedRange(period: ReportPeriod, nowMs: number) {
  const present = rangeOfPeriod(period);
  const { from, to } = rangeOfPeriod(periodBefore(period));
  const remainingMs = Math.max(0, Date.parse(present.to) - nowMs);
  const endMs = Math.max(Date.parse(from), Date.parse(to) - remainingMs);
  return { from, to: new Date(endMs).toISOString() };
}
