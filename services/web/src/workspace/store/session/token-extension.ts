// Extends the token while the person works. The server ends a token at the idle limit, so a browser
// that nobody uses is signed out, even if its tab stays open.

import type { ChatClient } from "@frontdesk/client/staff";
import type { StaffSession } from "./staff-session";

/** The idle limit is reached at most this much too early. */
const MAX_TOKEN_AGE_MS = 5 * 60_000;
const RETRY_PAUSE_MS = 10_000;

export function extendTokenOnInput(session: StaffSession, client: ChatClient, signal: AbortSignal) {
  let nextCheckAtMs = 0;
  const extend = async () => {
    const now = client.serverTimeMs();
    if (now < nextCheckAtMs) return;
    nextCheckAtMs = now + RETRY_PAUSE_MS;
    const { iat, exp } = session.claims;
    if (!iat || !exp) return;
    if (now - iat * 1000 < Math.min(MAX_TOKEN_AGE_MS, ((exp - iat) * 1000) / 4)) return;

    const before = session.currentToken;
    const reply = await client.sendRequest({ refreshToken: {} }).catch(() => undefined);
    const refreshed = reply?.tokenRefreshed;
    // The person may have signed out, or signed in again, while the answer was on its way.
    if (refreshed && session.currentToken === before)
      session.storeToken(refreshed.token, refreshed.expiresAt);
  };
  for (const input of ["pointerdown", "keydown", "wheel"])
    window.addEventListener(input, extend, { signal, capture: true, passive: true });
}
