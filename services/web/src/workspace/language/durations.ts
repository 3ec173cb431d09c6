// Short durations for lists and tables, in the page's language.

import { PAGE_LANGUAGE } from "./page-language";

const createUnitFormat = (unit: string, minimumIntegerDigits = 1) =>
  new Intl.NumberFormat(PAGE_LANGUAGE, {
    style: "unit",
    unit,
    unitDisplay: "narrow",
    minimumIntegerDigits,
  }).format;

export const formatSeconds = createUnitFormat("second");
const formatMinutes = createUnitFormat("minute");
const formatHours = createUnitFormat("hour");
const formatDays = createUnitFormat("day");
const formatPaddedSeconds = createUnitFormat("second", 2);
const formatPaddedMinutes = createUnitFormat("minute", 2);
const NOW = new Intl.RelativeTimeFormat(PAGE_LANGUAGE, { numeric: "auto" }).format(0, "second");

/** "now", "4m", "2h", "3d". */
export function formatElapsedTime(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 1) return NOW;
  if (minutes < 60) return formatMinutes(minutes);
  const hours = Math.floor(minutes / 60);
  return hours < 24 ? formatHours(hours) : formatDays(Math.floor(hours / 24));
}

/** A target of four hours must not start as "3h". */
export function roundToShownUnit(ms: number): number {
  const unitMs = [86_400_000, 3_600_000, 60_000].find((unit) => ms >= unit) ?? 1;
  return Math.round(ms / unitMs) * unitMs;
}

/** "<1m", "4m", "2h". */
export function shortWaitText(ms: number): string {
  return ms < 60_000 ? `<${formatMinutes(1)}` : formatElapsedTime(ms);
}

/** "45s", "3m 05s", "1h 04m". */
export function formatWaitingTime(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 60) return formatSeconds(seconds);
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${formatMinutes(minutes)} ${formatPaddedSeconds(seconds % 60)}`;
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) return formatDays(Math.floor(hours / 24));
  return `${formatHours(hours)} ${formatPaddedMinutes(minutes % 60)}`;
}
