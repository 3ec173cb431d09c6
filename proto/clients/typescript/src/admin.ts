/**
 * Calls of AdminService over HTTP, for supervisors and for programs that configure a site.
 *
 * @module @frontdesk/client/admin
 */

import { HttpError } from "./errors.js";
import type { AdminMethods } from "./generated/schema.js";
import { fetchAndRead, normalizeBaseUrl, withRetries } from "./http/http-api.js";

export { HttpError } from "./errors.js";
export type * from "./generated/schema.js";

/** The name of a unary method of AdminService, such as `ListQueues`. */
export type AdminMethod = keyof AdminMethods;

/** The request of a method, in ProtoJSON. */
export type AdminRequest<Method extends AdminMethod> = AdminMethods[Method]["request"];

/** The response of a method, in ProtoJSON. Members with default values are absent. */
export type AdminResponse<Method extends AdminMethod> = AdminMethods[Method]["response"];

/** The server to call, and the caller. */
export interface AdminAccess {
  /** The address of Frontdesk, such as `https://chat.example.com`. */
  baseUrl: string;
  /** The token of a supervisor or a bot, from `requestStaffToken`. */
  token: string;
}

/** Statistics of a long period take a while. */
const ADMIN_TIMEOUT_MS = 60_000;

/**
 * Calls a method. Repeats the call only if the server refused it and named a short wait. Rejects
 * with `HttpError`, whose `status` is 0 if there was no readable answer within 60 s.
 */
export function callAdmin<Method extends AdminMethod>(
  { baseUrl, token }: AdminAccess,
  method: Method,
  request: AdminRequest<Method>,
): Promise<AdminResponse<Method>> {
  const url = `${normalizeBaseUrl(baseUrl)}/v1/admin/${method}`;
  const headers = { "Content-Type": "application/json", Authorization: `Bearer ${token}` };
  const init = { method: "POST", headers, body: JSON.stringify(request) };
  const read = async (response: Response) => {
    const message: unknown = await response.json();
    if (typeof message !== "object" || message === null) throw new HttpError(0);
    return message as AdminResponse<Method>;
  };
  return withRetries(() => fetchAndRead(url, init, read, ADMIN_TIMEOUT_MS));
}
