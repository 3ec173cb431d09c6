// Tells an agent who is not online how many visitors wait, and offers to go online.

import { useEffect } from "preact/hooks";
import { Button } from "../../ui/buttons";
import type { ConsoleStore } from "./console-store";
import { t } from "./texts";

const WAITING_COUNT_INTERVAL_MS = 5_000;

/** Keeps the store's count current while the agent is not online. */
export function useWaitingCount(store: ConsoleStore): void {
  const isNeeded = store.isLoaded && !store.isOnline;
  useEffect(() => {
    if (!isNeeded) return;
    void store.loadWaitingCount();
    const timer = setInterval(() => {
      if (document.visibilityState === "visible") void store.loadWaitingCount();
    }, WAITING_COUNT_INTERVAL_MS);
    return () => {
      clearInterval(timer);
      store.waitingCount = 0;
    };
  }, [store, isNeeded]);
}

/** Undefined when nobody waits, or when the agent is online and gets offers. */
export function waitingText(store: ConsoleStore): string | undefined {
  const count = store.isOnline ? 0 : store.waitingCount;
  return count > 0 ? t("peopleWaiting", { count }) : undefined;
}

export function GoOnlineButton({ store }: { store: ConsoleStore }) {
  return (
    <Button class="primary" onClick={() => void store.setStatus("AGENT_STATUS_ONLINE", "")}>
      {t("goOnline")}
    </Button>
  );
}

export function WaitingNotice({ store }: { store: ConsoleStore }) {
  if (!store.isLoaded || store.isOnline || store.wasSetToAway) return null;
  const text = waitingText(store);
  return (
    <div class="waiting-notice" data-waiting={text !== undefined}>
      <p role="status">{text ?? t("notOnline")}</p>
      <GoOnlineButton store={store} />
    </div>
  );
}
