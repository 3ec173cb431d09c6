// Brings an OAuth provider's answer from the sign-in window to the tab that has opened it. They use
// a channel, because a provider's pages may cut the window off from its opener.

import { createRandomId } from "@frontdesk/client/staff";

const STATE_PREFIX = "frontdesk-oauth.";

export const createOauthState = () => STATE_PREFIX + createRandomId();

/** Closes this window if a provider has sent it back with an answer. */
export function handOverOauthAnswer(): void {
  const state = new URLSearchParams(location.search).get("state");
  if (!state?.startsWith(STATE_PREFIX)) return;
  new BroadcastChannel(state).postMessage(location.search);
  history.replaceState(null, "", location.pathname);
  window.close();
}

/** Hears only the answer with this `state`. Gives `undefined` once `signal` aborts. */
export function waitForOauthAnswer(state: string, signal: AbortSignal) {
  const channel = new BroadcastChannel(state);
  return new Promise<URLSearchParams | undefined>((resolve) => {
    channel.onmessage = ({ data }) => resolve(new URLSearchParams(data));
    signal.addEventListener("abort", () => resolve(undefined));
  }).finally(() => channel.close());
}
