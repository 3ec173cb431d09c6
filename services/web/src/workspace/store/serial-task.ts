// Keeps frequent reloads from piling up, and their answers in order.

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
