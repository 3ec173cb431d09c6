// The base of objects whose changes a page renders.

export class Observable {
  readonly #listeners = new Set<() => void>();
  #isNotifying = false;

  /**
   * Calls `listener` after changes, once for all changes that happen together. Returns a function
   * that ends the subscription.
   */
  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };

  /** Listeners run later and one by one, so that an exception cannot damage the client's state. */
  protected notify(): void {
    if (this.#isNotifying) return;
    this.#isNotifying = true;
    queueMicrotask(() => {
      this.#isNotifying = false;
      for (const listener of this.#listeners)
        queueMicrotask(() => this.#listeners.has(listener) && listener());
    });
  }

  /** Resolves after the next change, or when `signal` aborts. */
  protected nextChange(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const finish = () => {
        unsubscribe();
        signal?.removeEventListener("abort", finish);
        resolve();
      };
      const unsubscribe = this.subscribe(finish);
      signal?.addEventListener("abort", finish);
    });
  }
}
