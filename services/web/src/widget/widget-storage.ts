// Small texts in the browser's storage. When storage is forbidden or full, the widget goes on with
// the values that it has in memory.

type StorageKind = "localStorage" | "sessionStorage";

export function readStoredText(kind: StorageKind, key: string): string {
  try {
    return globalThis[kind].getItem(key) ?? "";
  } catch {
    return "";
  }
}

/** An empty text removes the key. */
export function storeText(kind: StorageKind, key: string, text: string): void {
  try {
    if (text) globalThis[kind].setItem(key, text);
    else globalThis[kind].removeItem(key);
  } catch {
    // The client reports unusable storage to the page.
  }
}
