// A second window in which a person signs in at the SSO provider again, while the tab keeps its
// unsaved work. The window hands the outcome over on a channel, because the provider's pages may cut
// it off from its opener.

import { readStoredText, removeStoredKey, writeStoredText } from "../../ui/browser-storage";

const CHANNEL = "frontdesk:workspace:sign-in-window";

/** Gives the outcome, or `undefined` once `signal` aborts. Gives "blocked" if no window opens. */
export function signInInWindow(url: string, signal: AbortSignal): Promise<string | undefined> {
  // A new window begins with a copy of the tab's storage, and so knows what it is for.
  writeStoredText("sessionStorage", CHANNEL, "true");
  const opened = window.open(url, "_blank", "popup,width=520,height=680");
  removeStoredKey("sessionStorage", CHANNEL);
  if (!opened) return Promise.resolve("blocked");

  const channel = new BroadcastChannel(CHANNEL);
  return new Promise<string | undefined>((resolve) => {
    channel.onmessage = ({ data }) => resolve(String(data));
    signal.addEventListener("abort", () => resolve(undefined));
  }).finally(() => channel.close());
}

/** Closes this window if it is such a one. Returns whether it is. */
export function handOverSignInOutcome(): boolean {
  const outcome = /^#sign-in=(.*)/.exec(location.hash)?.[1];
  if (outcome === undefined || !readStoredText("sessionStorage", CHANNEL)) return false;
  new BroadcastChannel(CHANNEL).postMessage(outcome);
  window.close();
  return true;
}
