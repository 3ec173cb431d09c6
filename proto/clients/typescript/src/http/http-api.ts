// HTTP calls besides the live connection: the API's methods, with time limits and retries.

import { HttpError } from "../errors.js";
import { decodeServerError } from "../generated/decoders.js";
import * as methods from "../generated/methods.js";
import type {
  IssueVisitorTokenRequest,
  OpenConversationLinkResponse,
  ProofOfWork,
  Token,
} from "../generated/schema.js";
import { sleep } from "../times.js";
import { type Decoder, decodeJson } from "../wire/decoder.js";
import { solveChallenge } from "./proof-of-work.js";

/** In characters. The largest answer has a site's document of 4 MiB twice, with escapes. */
const MAX_RESPONSE_LENGTH = 32 * 1024 * 1024;
const HTTP_TIMEOUT_MS = 15_000;
/** An export with files takes long. */
const STREAM_SECONDS = 600;
/** A person would rather read an error than wait longer than this for each retry. */
const MAX_RETRY_WAIT_MS = 3_000;
const MAX_ATTEMPTS = 4;
/** The site requires a proof of work. */
const HTTP_CONFLICT = 409;

/** A method of the schema, as `scripts/generate.mjs` describes it. */
export interface ApiMethod<Request, Response> {
  verb: string;
  /** `{name}` stands for a member of the request. */
  path: string;
  /** The other members are the body. Otherwise they are the query. */
  hasBody: boolean;
  /** How long the server may work on the call; 0 for a short one. */
  serverSeconds: number;
  /** The answer has a line for each element of the response. */
  isStream?: boolean;
  decode: Decoder<Response>;
  /** Never set. It carries the type. */
  request?: Request;
}

/** The server to call, and the caller. */
export interface ApiAccess {
  /** The address of Frontdesk, such as `https://chat.example.com`. */
  baseUrl: string | URL;
  /** An API key, or the token from `SignIn`. Methods that anybody may call need none. */
  token?: string;
}

/** Makes an address absolute and removes the slash at its end. */
export function normalizeBaseUrl(url: string | URL): string {
  const { origin, pathname } = new URL(url, globalThis.location?.href);
  return origin + pathname.replace(/\/+$/, "");
}

/**
 * Repeats a call when a limit rejects it for a short time. With `defaultWaitMs`, it also repeats a
 * call that failed without naming a time.
 */
export async function withRetries<T>(call: () => Promise<T>, defaultWaitMs = 0): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await call();
    } catch (error) {
      const isTemporary = error instanceof HttpError && error.retryable;
      const waitMs = isTemporary ? error.retryAfterMs || defaultWaitMs * attempt : 0;
      if (waitMs === 0 || waitMs > MAX_RETRY_WAIT_MS || attempt === MAX_ATTEMPTS) throw error;
      await sleep(waitMs * (1 + Math.random() / 2));
    }
  }
}

/** Sends a request and reads its answer within the time limit. Rejects with `HttpError`. */
export async function fetchAndRead<T>(
  url: string,
  init: RequestInit,
  read: (response: Response) => Promise<T>,
  timeoutMs = HTTP_TIMEOUT_MS,
): Promise<T> {
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, timeoutMs);
  init.signal?.addEventListener("abort", abort);
  try {
    const response = await fetch(url, { credentials: "omit", ...init, signal: controller.signal });
    if (response.ok) return await read(response);
    const body = await response.text().catch(() => "");
    throw createHttpError(response.status, response.headers.get("Retry-After"), body);
  } catch (error) {
    throw error instanceof HttpError ? error : new HttpError(0);
  } finally {
    clearTimeout(timer);
    init.signal?.removeEventListener("abort", abort);
  }
}

export function createHttpError(
  status: number,
  retryAfter: string | null,
  body: string,
): HttpError {
  const waitMs = Number(retryAfter) * 1000;
  // An error page from a proxy contains no error of ours.
  const error = decodeJson(body, decodeServerError, MAX_RESPONSE_LENGTH);
  return new HttpError(status, Number.isFinite(waitMs) && waitMs > 0 ? waitMs : 0, error);
}

/** Throws `HttpError` when the answer is something else, such as a public network's sign-in page. */
export function decodeBody<T>(body: string, decoder: Decoder<T>): T {
  const decodedBody = decodeJson(body, decoder, MAX_RESPONSE_LENGTH);
  if (decodedBody === undefined) throw new HttpError(0);
  return decodedBody;
}

/** Calls the server once and decodes its JSON answer. Rejects with `HttpError`. */
export function fetchJson<T>(
  url: string,
  init: RequestInit,
  decoder: Decoder<T>,
  timeoutMs?: number,
): Promise<T> {
  const read = async (response: Response) => decodeBody(await response.text(), decoder);
  return fetchAndRead(url, init, read, timeoutMs);
}

/** Repeats the call only after a rejection with a short wait. Rejects with `HttpError`. */
export async function callMethod<Request extends object, Response>(
  { baseUrl, token }: ApiAccess,
  method: ApiMethod<Request, Response>,
  request: NoInfer<Request>,
): Promise<Response> {
  const members = { ...request } as Record<string, unknown>;
  const path = method.path.replace(/\{(\w+)\}/g, (_, name: string) => {
    const value = members[name] ?? "";
    delete members[name];
    return encodeURIComponent(`${value}`);
  });
  const url = new URL(normalizeBaseUrl(baseUrl) + path);
  const headers: Record<string, string> = token ? { Authorization: `Bearer ${token}` } : {};
  if (method.hasBody) headers["Content-Type"] = "application/json";
  else
    for (const [name, values] of Object.entries(members))
      for (const value of [values ?? []].flat()) url.searchParams.append(name, `${value}`);
  const body = method.hasBody ? JSON.stringify(members) : undefined;
  const seconds = Math.max(method.serverSeconds, method.isStream ? STREAM_SECONDS : 0);
  const timeoutMs = seconds * 1000 + HTTP_TIMEOUT_MS;
  const decode = method.isStream ? decodeLines : decodeBody;
  const read = async (answer: Body) => decode(await answer.text(), method.decode);
  return withRetries(() =>
    fetchAndRead(url.href, { method: method.verb, headers, body }, read, timeoutMs),
  );
}

function decodeLines<T>(body: string, decoder: Decoder<T>): T {
  const results = body
    .split("\n")
    .filter(Boolean)
    .map((line) => {
      const { result, error } = JSON.parse(line);
      if (!result) throw new HttpError(0, 0, decodeServerError(error));
      return result;
    });
  return decoder(results) as T;
}

/** Gets a visitor's token. It solves a proof of work if the site requires one. */
export async function requestVisitorToken(
  baseUrl: string,
  request: IssueVisitorTokenRequest,
): Promise<Token> {
  const issueToken = (proof?: ProofOfWork) =>
    callMethod({ baseUrl }, methods.IssueVisitorToken, { ...request, proof });
  try {
    return await issueToken();
  } catch (error) {
    if ((error as HttpError).status !== HTTP_CONFLICT) throw error;
    const { siteKey } = request;
    const task = await callMethod({ baseUrl }, methods.IssueVisitorChallenge, { siteKey });
    const nonce = await solveChallenge(task.seed, task.difficultyBits ?? 0);
    return issueToken({ challenge: task.challenge, nonce }).catch((last: HttpError) => {
      // The challenge has expired, so the next attempt may succeed.
      throw last.status === HTTP_CONFLICT ? new HttpError(0) : last;
    });
  }
}

/**
 * Looks up the link in an email by its part after `#`. Rejects with `HttpError`: the status is 404
 * if the link is unknown or has expired, and 403 on a page that Frontdesk does not serve.
 */
export function openConversationLink(
  baseUrl: string | URL,
  secret: string,
): Promise<OpenConversationLinkResponse> {
  return callMethod({ baseUrl }, methods.OpenConversationLink, { secret });
}

/**
 * Answers the survey of a link that opens no conversation. Rejects like `openConversationLink`.
 */
export async function rateThroughLink(
  baseUrl: string | URL,
  secret: string,
  score: number,
): Promise<void> {
  await callMethod({ baseUrl }, methods.RateThroughLink, { secret, score });
}
