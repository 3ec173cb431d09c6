/**
 * Verifies the requests of a webhook, in Node.js and wherever else there is Web Crypto.
 *
 * @module @frontdesk/client/webhooks
 */

import type { WebhookPayload } from "./generated/schema.js";

export type { WebhookPayload } from "./generated/schema.js";

/** The headers of a Fetch API request, or those of Node.js, whose names are in lower case. */
export type WebhookHeaders = Headers | Readonly<Record<string, string | string[] | undefined>>;

/** An older request may be one that somebody has recorded. */
const MAX_AGE_SECONDS = 300;
const SIGNATURE_PATTERN = /(?<=^v1,| v1,)[A-Za-z0-9+/]{43}=/g;

const decodeBase64 = (text: string) => Uint8Array.from(atob(text), (byte) => byte.charCodeAt(0));

/**
 * Gives the content of a request, or `undefined` if it has no signature of `secret` or its time is
 * more than five minutes from this machine's. `body` must be the text as it arrived, not JSON that
 * was parsed and written again. A repeated request has the same header `webhook-id`. Rejects if the
 * secret is not `whsec_` followed by Base64.
 */
export async function verifyWebhook(
  secret: string,
  headers: WebhookHeaders,
  body: string,
): Promise<WebhookPayload | undefined> {
  if (!secret?.startsWith("whsec_")) throw new TypeError("a webhook's secret begins with whsec_");
  const keyBytes = decodeBase64(secret.slice("whsec_".length));
  const algorithm = { name: "HMAC", hash: "SHA-256" };
  const key = await crypto.subtle.importKey("raw", keyBytes, algorithm, false, ["verify"]);
  const header = (name: string) =>
    String((headers instanceof Headers ? headers.get(name) : headers[name]) ?? "");
  const sentAt = header("webhook-timestamp");
  if (!(Math.abs(Date.now() / 1000 - Number(sentAt)) <= MAX_AGE_SECONDS)) return undefined;
  const content = new TextEncoder().encode(`${header("webhook-id")}.${sentAt}.${body}`);
  for (const signature of header("webhook-signature").match(SIGNATURE_PATTERN) ?? []) {
    if (await crypto.subtle.verify("HMAC", key, decodeBase64(signature), content))
      return JSON.parse(body);
  }
  return undefined;
}
