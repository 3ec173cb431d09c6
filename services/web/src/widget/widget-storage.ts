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

/** Removes the widget's and the client's keys of a site. Unlike `forgetVisitor`, it tells no tab. */
export function clearSiteStorage(siteKey: string): void {
  for (const kind of ["localStorage", "sessionStorage"] as const) {
    try {
      for (const key of Object.keys(globalThis[kind]))
        if (key.startsWith(`frontdesk:${siteKey}:`)) storeText(kind, key, "");
    } catch {
      // Forbidden storage is empty.
    }
  }
}
