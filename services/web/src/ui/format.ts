// Formats times, sizes and names in the reader's language.

/** The first language that the browser can format, otherwise English. */
export function firstSupportedLanguage(...tags: (string | undefined)[]): string {
  return tags.find(isValidLanguageTag) ?? "en";
}

/** Some systems report invalid language tags, such as "en-US@posix". */
function isValidLanguageTag(tag: string | undefined): boolean {
  try {
    return Boolean(tag && new Intl.Locale(tag));
  } catch {
    return false;
  }
}

const timeFormats = new Map<string, Intl.DateTimeFormat>();

/** Hours and minutes. */
export function formatTimeOfDay(timeMs: number, language: string): string {
  let format = timeFormats.get(language);
  if (!format) {
    format = new Intl.DateTimeFormat(language, { hour: "2-digit", minute: "2-digit" });
    timeFormats.set(language, format);
  }
  return format.format(timeMs);
}

/** "today", "yesterday" or a date. */
export function formatDay(timeMs: number, language: string, now = Date.now()): string {
  const startOfDay = (time: number) => new Date(time).setHours(0, 0, 0, 0);
  const days = Math.round((startOfDay(timeMs) - startOfDay(now)) / 86_400_000);
  if (days === 0 || days === -1) {
    const dayName = new Intl.RelativeTimeFormat(language, { numeric: "auto" }).format(days, "day");
    return dayName.charAt(0).toLocaleUpperCase(language) + dayName.slice(1);
  }
  return new Intl.DateTimeFormat(language, {
    weekday: "short",
    day: "numeric",
    month: "long",
    ...(new Date(timeMs).getFullYear() !== new Date(now).getFullYear() && { year: "numeric" }),
  }).format(timeMs);
}

/** A future time: weekday and time within six days, otherwise date and time. */
export function formatFutureTime(timeMs: number, language: string, now = Date.now()): string {
  const isNear = timeMs - now < 6 * 86_400_000;
  return new Intl.DateTimeFormat(language, {
    ...(isNear ? { weekday: "long" } : { weekday: "short", day: "numeric", month: "long" }),
    hour: "numeric",
    minute: "2-digit",
    timeZoneName: "short",
  }).format(timeMs);
}

/** In bytes, kilobytes or megabytes. */
export function formatFileSize(bytes: number, language: string): string {
  const [value, unit] =
    bytes < 1000
      ? [bytes, "byte"]
      : bytes < 1_000_000
        ? [bytes / 1000, "kilobyte"]
        : [bytes / 1_000_000, "megabyte"];
  return new Intl.NumberFormat(language, {
    style: "unit",
    unit,
    unitDisplay: unit === "byte" ? "long" : "short",
    maximumFractionDigits: value < 10 && unit !== "byte" ? 1 : 0,
  }).format(value);
}

const MAX_STARS = 5;

/** A rating as "★★★". A longer scale of a newer server becomes "8 ★". */
export function filledStars(score: number): string {
  return score > MAX_STARS ? `${score} ★` : "★".repeat(score);
}

/** The empty stars of a rating, "☆☆". */
export function emptyStars(score: number): string {
  return "☆".repeat(Math.max(0, MAX_STARS - score));
}

/** One or two letters for a round picture. */
export function initials(name: string): string {
  const words = name.trim().split(/\s+/u);
  const letters = words.length > 1 ? [words[0], words.at(-1)] : [words[0]];
  return letters
    .map((word) => Array.from(word ?? "")[0] ?? "")
    .join("")
    .toLocaleUpperCase();
}
