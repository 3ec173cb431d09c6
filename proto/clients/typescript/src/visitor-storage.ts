// The stored data of a site's visitor, and the messages between the visitor's tabs.

import { clearBrowserStorage, JsonStore, type StorageChoice } from "./storage.js";
import {
  type Decoded,
  decodeBool,
  decodeId,
  decodeString,
  messageDecoder,
} from "./wire/decoder.js";

export const decodeStoredChat = messageDecoder({ id: decodeId, resolved: decodeBool }, "id");

/** The key of the visitor's record: the token, and the customer who owns the stored data. */
export const VISITOR_KEY = "token";
export const CHAT_KEY = "conversation";

export const decodeTabMessage = messageDecoder({
  /** `logout`, `reset` (the person has changed), `ask` (a new tab), `share` or `forget` (a chat). */
  kind: decodeString,
  visitor: (value) => value,
  chatId: decodeId,
});
export type TabMessage = Decoded<typeof decodeTabMessage>;

export function storagePrefix(siteKey: string): string {
  return `frontdesk:${siteKey}:`;
}

/** `undefined` outside browsers, where two clients in one process are two visitors. */
export function openTabChannel(siteKey: string): BroadcastChannel | undefined {
  try {
    return globalThis.document && new BroadcastChannel(storagePrefix(siteKey));
  } catch {
    return undefined;
  }
}

/**
 * Whether the browser's storage names a chat that is not resolved. A small script can use it to decide
 * whether to load the client. The chat may belong to a customer who has signed out since.
 */
export function hasOpenChat(siteKey: string, storage: StorageChoice = "local"): boolean {
  const chat = new JsonStore(storage, storagePrefix(siteKey)).read(CHAT_KEY, decodeStoredChat);
  return !!chat && !chat.resolved;
}

/**
 * Logs the visitor out without a client. It deletes all keys that begin with `frontdesk:SITE_KEY:`
 * from the browser's storages and notifies the clients in all tabs.
 */
export function forgetVisitor(siteKey: string): void {
  clearBrowserStorage(storagePrefix(siteKey));
  const channel = openTabChannel(siteKey);
  channel?.postMessage({ kind: "logout" });
  channel?.close();
}
