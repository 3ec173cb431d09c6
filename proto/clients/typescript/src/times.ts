// Converts durations and timestamps of proto3 JSON to milliseconds.

const MAX_TIMER_MS = 2 ** 31 - 1;

/** `"1.5s"` is 1500. Returns `fallback` when the value is absent or invalid. */
export function parseDurationMs(duration: string | undefined, fallback: number): number {
  const seconds = /^(-?\d{1,12}(?:\.\d{1,9})?)s$/.exec(duration ?? "")?.[1];
  return seconds === undefined ? fallback : Number(seconds) * 1000;
}

/**
 * Limits a time to what browser timers support. They fire at once when the time is above 24 days or
 * not a number.
 */
export function clampTimerMs(ms: number): number {
  return Number.isNaN(ms) ? MAX_TIMER_MS : Math.min(MAX_TIMER_MS, Math.max(0, ms));
}

/** Milliseconds since 1970. Returns `fallback` when the value is absent or invalid. */
export function parseTimestampMs(timestamp: string | undefined, fallback: number): number {
  const parsed = Date.parse(timestamp ?? "");
  return Number.isNaN(parsed) ? fallback : parsed;
}

export type Timer = ReturnType<typeof setTimeout> | undefined;

/** Cancels `previous` and starts a new timer. */
export function restartTimer(previous: Timer, action: () => void, delayMs: number): Timer {
  clearTimeout(previous);
  return setTimeout(action, clampTimerMs(delayMs));
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
