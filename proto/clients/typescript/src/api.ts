/**
 * The methods of the API over HTTP, with the types of the schema.
 *
 * @module @frontdesk/client/api
 */

import * as methods from "./generated/methods.js";
import { type ApiAccess, type ApiMethod, callMethod } from "./http/http-api.js";

export { HttpError } from "./errors.js";
export type * from "./generated/schema.js";
export { type ApiAccess, methods };

/** The name of a method, such as `ListQueues`. */
export type MethodName = keyof typeof methods;

/** The request of a method, in ProtoJSON. */
export type ApiRequest<Name extends MethodName> =
  (typeof methods)[Name] extends ApiMethod<infer Request extends object, unknown> ? Request : never;

/** The response of a method, in ProtoJSON. Members with default values are absent. */
export type ApiResponse<Name extends MethodName> = NonNullable<
  ReturnType<(typeof methods)[Name]["decode"]>
>;

/**
 * Calls a method. Repeats the call only if the server rejected it and named a short wait. Rejects
 * with `HttpError`, whose `status` is 0 if there was no readable answer in time.
 */
export function callApi<Name extends MethodName>(
  access: ApiAccess,
  name: Name,
  request: ApiRequest<Name>,
): Promise<ApiResponse<Name>> {
  // biome-ignore lint/performance/noDynamicNamespaceImportAccess: any method may be called
  return callMethod(access, methods[name] as ApiMethod<object, ApiResponse<Name>>, request);
}
