// Weekdays, dates and shifts of a calendar. Pure.

export const WEEKDAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"] as const;

export type Weekday = (typeof WEEKDAYS)[number];

export const MINUTES_PER_DAY = 24 * 60;

export const USUAL_SHIFT = "09:00-17:00";

export function isWeekday(name: string): name is Weekday {
  return WEEKDAYS.includes(name as Weekday);
}

export function isDate(name: string): boolean {
  return /^\d{4}-\d\d-\d\d$/.test(name) && !Number.isNaN(Date.parse(name));
}

export function weekdayName(day: Weekday, language: string): string {
  // 2024 began with a Monday.
  const date = Date.UTC(2024, 0, 1 + WEEKDAYS.indexOf(day));
  return new Intl.DateTimeFormat(language, { weekday: "long", timeZone: "UTC" }).format(date);
}

export function describeDate(date: string, language: string): string {
  const format = new Intl.DateTimeFormat(language, { dateStyle: "medium", timeZone: "UTC" });
  return format.format(Date.parse(date));
}

/** The start and the end of a shift such as "09:00-17:00", in minutes after midnight. */
export function parseShift(shift: string): [start: number, end: number] {
  const [start = 0, end = 0] = shift.split("-").map((time) => {
    const [hours = 0, minutes = 0] = time.split(":").map(Number);
    return hours * 60 + minutes;
  });
  return [start, end];
}

export function formatTime(minutes: number): string {
  const parts = [Math.floor(minutes / 60), minutes % 60];
  return parts.map((part) => `${part}`.padStart(2, "0")).join(":");
}

export function formatShift(start: number, end: number): string {
  return `${formatTime(start)}-${formatTime(end)}`;
}

/** A shift that begins after the last one, if the day has room for it. */
export function suggestNextShift(shifts: readonly string[]): string | undefined {
  if (shifts.length === 0) return USUAL_SHIFT;
  const start = Math.max(...shifts.map((shift) => parseShift(shift)[1])) + 60;
  if (start >= MINUTES_PER_DAY) return undefined;
  return formatShift(start, Math.min(start + 120, MINUTES_PER_DAY));
}
