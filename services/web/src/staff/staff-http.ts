// HTTP calls for things that a page can do without, such as counts.

import type { Decoder } from "@frontdesk/client/decode";
import { fetchJson } from "@frontdesk/client/staff";
import type { StaffSession } from "./staff-session";

const TIMEOUT_MS = 5_000;

/** Gets `path`, or posts `body` to it. Resolves with undefined after a failure or an empty answer. */
export async function fetchAsStaff<T>(
  session: StaffSession,
  path: string,
  decoder: Decoder<T>,
  body?: object,
): Promise<T | undefined> {
  try {
    const headers = { Authorization: `Bearer ${await session.getToken()}` };
    const init = body ? { method: "POST", headers, body: JSON.stringify(body) } : { headers };
    return await fetchJson(session.baseUrl + path, init, decoder, TIMEOUT_MS);
  } catch {
    return undefined;
  }
}
