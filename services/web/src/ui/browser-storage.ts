// Keeps the settings of a page in localStorage or sessionStorage. Storage may be forbidden or full.
// The values are then lost when the page closes.

import { type Decoder, decodeJson } from "@frontdesk/client/decode";

/** A browser stores only several megabytes for each origin. */
const MAX_STORED_JSON_LENGTH = 8 * 1024 * 1024;

/** The window's storage; `undefined` when the browser forbids it. */
export function getBrowserStorage(kind: "localStorage" | "sessionStorage"): Storage | undefined {
  try {
    return globalThis[kind];
  } catch {
    return undefined;
  }
}

/** Reads a value; `undefined` when it is absent, forbidden, damaged or of another type. */
export function readStoredJson<T>(
  storage: Storage | undefined,
  key: string,
  decoder: Decoder<T>,
): T | undefined {
  try {
    const text = storage?.getItem(key);
    return text ? decodeJson(text, decoder, MAX_STORED_JSON_LENGTH) : undefined;
  } catch {
    return undefined;
  }
}

/** Writes a value. Does nothing when storage is forbidden or full. */
export function writeStoredJson(storage: Storage | undefined, key: string, value: unknown): void {
  try {
    storage?.setItem(key, JSON.stringify(value));
  } catch {
    // The page continues with the values in memory.
  }
}

export function removeStoredKey(storage: Storage | undefined, key: string): void {
  try {
    storage?.removeItem(key);
  } catch {
    // If storage is forbidden, nothing was stored.
  }
}
