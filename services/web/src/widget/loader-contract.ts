// The interface between the loader and the app. The app may be newer than a cached loader, so
// changes may only add members.

import { type Decoded, decodeBool, decodeId, messageDecoder } from "@frontdesk/client/decode";

/** Settings from the script tag's data attributes. */
export interface WidgetConfig {
  /** Scheme, host and port from which the loader was loaded. */
  origin: string;
  siteKey: string;
  queue: string | undefined;
  /** The chosen language, such as "en". */
  language: string;
  /** The visitor's name; prefills the form. */
  visitorName: string | undefined;
  /** From `data-attribute-…`: the page's information about the visitor. */
  attributes: Record<string, string>;
}

/** The launcher functions that the app can call. */
export interface Launcher {
  button: HTMLButtonElement;
  showUnreadCount(count: number): void;
  showPanelOpen(open: boolean): void;
}

export interface WidgetHandle {
  open(): void;
  close(): void;
}

/** The object that the app puts on `window` for the loader. */
export interface WidgetApp {
  mount(root: ShadowRoot, config: WidgetConfig, launcher: Launcher): WidgetHandle;
}

declare global {
  interface Window {
    frontdeskWidget?: WidgetApp;
  }
}

/** Storage keys for data that is kept when the page closes. */
export const widgetStorageKeys = (siteKey: string) => ({
  token: `frontdesk:${siteKey}:token`,
  conversation: `frontdesk:${siteKey}:conversation`,
  open: `frontdesk:${siteKey}:open`,
  draft: `frontdesk:${siteKey}:draft`,
  outbox: `frontdesk:${siteKey}:outbox`,
});

export const decodeStoredConversation = messageDecoder(
  { id: decodeId, closed: decodeBool },
  "id",
  "closed",
);
export type StoredConversation = Decoded<typeof decodeStoredConversation>;
