// Durations as the document writes them, such as `2m 30s`. Pure.

export const UNIT_SECONDS = { s: 1, m: 60, h: 3_600, d: 86_400 };

export type DurationUnit = keyof typeof UNIT_SECONDS;

export const INTL_UNITS = { s: "second", m: "minute", h: "hour", d: "day" };

/** The server writes long durations with months and years of these lengths, and `min` beside them. */
const WRITTEN_UNIT_SECONDS = new Map(
  Object.entries({
    ...UNIT_SECONDS,
    ms: 0.001,
    min: 60,
    day: 86_400,
    month: 2_630_016,
    year: 31_557_600,
  }),
);

/** In seconds; `undefined` if the text is no duration. */
export function parseDuration(text: string | undefined): number | undefined {
  if (!text || !/^(\d+[a-z]+ ?)+$/.test(text)) return undefined;
  let seconds = 0;
  for (const [, amount, unit = ""] of text.matchAll(/(\d+)([a-z]+)/g)) {
    const length = WRITTEN_UNIT_SECONDS.get(unit.length > 2 ? unit.replace(/s$/, "") : unit);
    if (length === undefined) return undefined;
    seconds += Number(amount) * length;
  }
  return seconds;
}

export function formatDuration(seconds: number): string {
  const unit = largestWholeUnit(seconds);
  return `${seconds / UNIT_SECONDS[unit]}${unit}`;
}

/** The largest unit that gives a whole number. */
export function largestWholeUnit(seconds: number): DurationUnit {
  const units = ["d", "h", "m"] as const;
  return units.find((unit) => seconds > 0 && seconds % UNIT_SECONDS[unit] === 0) ?? "s";
}

/** The duration in words, such as "90 seconds". */
export function describeDuration(seconds: number, language: string): string {
  const unit = largestWholeUnit(seconds);
  const options = { style: "unit", unit: INTL_UNITS[unit], unitDisplay: "long" } as const;
  return new Intl.NumberFormat(language, options).format(seconds / UNIT_SECONDS[unit]);
}
