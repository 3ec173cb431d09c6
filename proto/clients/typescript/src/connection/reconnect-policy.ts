// Decides what happens after a connection has ended, by the close codes in chat.proto. Pure: the
// caller provides the attempt number and the random numbers.

import type { ConnectionStopReason } from "./connection-types.js";

export type ReconnectDecision =
  | { action: "retry"; delayMs: number; needsNewToken: boolean; mustKeepDelay: boolean }
  | { action: "stop"; reason: ConnectionStopReason };

const FIRST_RETRY_DELAY_MS = 1_000;
const MIN_OVERLOAD_DELAY_MS = 5_000;
const MAX_OVERLOAD_JITTER_MS = 60_000;
const MAX_RETRY_DELAY_MS = 30_000;

export const LOST_CLOSE_CODE = 1006;
export const OVERLOAD_CLOSE_CODE = 4101;
export const TOKEN_REJECTED_CLOSE_CODE = 4200;
const TOKEN_EXPIRED_CLOSE_CODE = 4201;
const SIGNED_OUT_CLOSE_CODE = 4205;

/** Whether Frontdesk chose the code, and not a browser or a proxy. */
export function isServerCloseCode(code: number): boolean {
  return code >= 4000 && code < 4300;
}

/** A random delay. Its upper limit doubles with each attempt, from 1 s to 30 s. */
export function retryDelayMs(attempt: number, random: () => number = Math.random): number {
  return random() * Math.min(MAX_RETRY_DELAY_MS, FIRST_RETRY_DELAY_MS * 2 ** attempt);
}

/**
 * `attempt` counts failed connections in a row, from 0. With `mustKeepDelay`, the client waits even
 * when the network comes back, because the server asked for the delay.
 */
export function decideReconnect(
  code: number,
  attempt: number,
  random: () => number,
): ReconnectDecision {
  const needsNewToken = code === TOKEN_REJECTED_CLOSE_CODE || code === TOKEN_EXPIRED_CLOSE_CODE;
  const range = Math.floor(code / 100);
  if (range === 42 && !needsNewToken)
    return { action: "stop", reason: code === SIGNED_OUT_CLOSE_CODE ? "signed-out" : "protocol" };
  const mustKeepDelay = range === 41;
  const maxJitterMs = Math.min(MAX_OVERLOAD_JITTER_MS, MIN_OVERLOAD_DELAY_MS * 2 ** attempt);
  const delayMs = mustKeepDelay
    ? MIN_OVERLOAD_DELAY_MS + random() * maxJitterMs
    : retryDelayMs(range === 40 ? 0 : attempt, random);
  return { action: "retry", delayMs, needsNewToken, mustKeepDelay };
}
