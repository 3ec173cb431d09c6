// The page's listeners for the events of the widget.

import type { PageEvents } from "../loader-contract";

export type PageEventName = keyof PageEvents;
export type PageListener = (detail: unknown) => void;

export const PAGE_EVENT_NAMES: readonly PageEventName[] = [
  "ready",
  "open",
  "close",
  "start",
  "message",
  "unread",
  "end",
  "identity",
  "error",
];

export class PageEventEmitter {
  readonly #listeners = new Map<PageEventName, Set<PageListener>>();
  #wasReady = false;

  addListener(name: PageEventName, listener: PageListener): void {
    if (name === "ready" && this.#wasReady) queueMicrotask(() => listener({}));
    else this.#listeners.set(name, (this.#listeners.get(name) ?? new Set()).add(listener));
  }

  removeListener(name: PageEventName, listener: PageListener): void {
    this.#listeners.get(name)?.delete(listener);
  }

  /** Each listener runs in a task of its own: its exception or its calls cannot break the widget. */
  emit<Name extends PageEventName>(name: Name, detail: PageEvents[Name]): void {
    queueMicrotask(() => {
      this.#wasReady ||= name === "ready";
      for (const listener of this.#listeners.get(name) ?? [])
        queueMicrotask(() => listener(detail));
    });
  }
}
