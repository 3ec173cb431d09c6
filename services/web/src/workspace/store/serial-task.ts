// Keeps frequent reloads from piling up, and their answers in order.

/** A quiet site's changes show at once. A busy site causes four runs a minute. */
const MAX_BURST_RUNS = 10;
const STEADY_INTERVAL_MS = 15_000;

/** Like `serialTask`, for work that other people's changes cause. It must not grow with the site. */
export function pacedTask(task: () => unknown): () => Promise<void> {
  let dueAtMs = -Infinity;
  return serialTask(async () => {
    await task();
    const now = performance.now();
    dueAtMs =
      Math.max(dueAtMs, now - (MAX_BURST_RUNS - 1) * STEADY_INTERVAL_MS) + STEADY_INTERVAL_MS;
    if (dueAtMs > now) await new Promise((resolve) => setTimeout(resolve, dueAtMs - now));
  });
}

/** Runs `task` one at a time. All calls during a run cause one further run. It must not reject. */
export function serialTask(task: () => Promise<void>): () => Promise<void> {
  let running: Promise<void> | undefined;
  let isWanted = false;
  const runWhileWanted = async () => {
    while (isWanted) {
      isWanted = false;
      await task();
    }
    running = undefined;
  };
  return () => {
    isWanted = true;
    running ??= runWhileWanted();
    return running;
  };
}
