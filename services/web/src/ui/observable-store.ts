// Connects a page's state to Preact. A store notifies its listeners of changes at most once per
// frame, and the components then render again.

import { useEffect, useLayoutEffect, useReducer } from "preact/hooks";

export class ObservableStore {
  readonly #listeners = new Set<() => void>();
  #notificationQueued = false;

  /** Calls `listener` after each change. Returns a function that removes it. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Must be called after every change of the store's state. */
  protected notifyChange(): void {
    if (this.#notificationQueued) return;
    this.#notificationQueued = true;
    queueMicrotask(() => {
      this.#notificationQueued = false;
      for (const listener of this.#listeners) listener();
    });
  }
}

/** Renders the component again whenever the store changes. */
export function useStore<M extends ObservableStore>(store: M): M {
  const [, rerender] = useReducer<number, void>((count) => count + 1, 0);
  // A later effect would miss the changes before the next frame.
  useLayoutEffect(() => store.subscribe(rerender), [store]);
  return store;
}

/** The current time. Renders again every `intervalMs` while `running`. */
export function useCurrentTime(intervalMs: number, running = true): number {
  const [now, updateNow] = useReducer<number, void>(() => Date.now(), Date.now());
  useEffect(() => {
    if (!running) return;
    const timer = setInterval(updateNow, intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs, running]);
  return now;
}
