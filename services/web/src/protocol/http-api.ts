// HTTP calls besides the live connection: tokens, files and transcripts.

import { type Decoder, decodeJson } from "./decoder";
import { type Attachment, decodeAttachment } from "./event-decoders";
import { decodeServerError, decodeToken, type Token } from "./frame-decoders";
import { TransferQueue } from "./transfer-queue";

/** A refused or failed call. `status` is 0 when there was no readable answer. */
export class HttpError extends Error {
  readonly status: number;
  /** Milliseconds from `Retry-After`; 0 when it was missing. */
  readonly retryAfterMs: number;

  constructor(status: number, retryAfterMs = 0, message?: string) {
    super(message ?? (status === 0 ? "no answer" : `HTTP status ${status}`));
    this.name = "HttpError";
    this.status = status;
    this.retryAfterMs = retryAfterMs;
  }

  /** Whether the same call may succeed later. */
  get retryable(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }
}

/** In characters. Answers contain only tokens and file descriptions. */
const MAX_RESPONSE_LENGTH = 256 * 1024;
const HTTP_TIMEOUT_MS = 15_000;
/** Allows for a large file over a slow mobile connection. */
const FILE_TRANSFER_TIMEOUT_MS = 300_000;
/** A person would rather read an error than wait longer than this for each retry. */
const MAX_RETRY_WAIT_MS = 3_000;
const MAX_ATTEMPTS = 4;

// A gateway allows one person 4 uploads and 16 downloads at once. The rest is left to other tabs.
const uploads = new TransferQueue(2);
const downloads = new TransferQueue(4);

/** Sends a request, and repeats it when a limit refuses it for a short time. */
async function sendHttpRequest(
  url: string,
  init: RequestInit,
  timeoutMs = HTTP_TIMEOUT_MS,
): Promise<Response> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await sendHttpRequestOnce(url, init, timeoutMs);
    } catch (error) {
      const waitMs = error instanceof HttpError && error.retryable ? error.retryAfterMs : 0;
      if (waitMs === 0 || waitMs > MAX_RETRY_WAIT_MS || attempt === MAX_ATTEMPTS) throw error;
      await new Promise((resolve) => setTimeout(resolve, waitMs * (1 + Math.random() / 2)));
    }
  }
}

async function sendHttpRequestOnce(
  url: string,
  init: RequestInit,
  timeoutMs: number,
): Promise<Response> {
  let response: Response;
  try {
    response = await fetch(url, {
      ...init,
      credentials: "omit",
      signal: AbortSignal.timeout(timeoutMs),
    });
  } catch {
    throw new HttpError(0);
  }
  if (!response.ok) {
    const seconds = Number(response.headers.get("Retry-After"));
    const hasRetryAfter = Number.isFinite(seconds) && seconds > 0;
    // An error page from a proxy contains no error of ours.
    const error = await decodeResponse(response, decodeServerError).catch(() => undefined);
    throw new HttpError(response.status, hasRetryAfter ? seconds * 1000 : 0, error?.message);
  }
  return response;
}

/**
 * Decodes an answer. Rejects with `HttpError` when it is incomplete or something else, such as the
 * sign-in page of a public network.
 */
export async function decodeResponse<T>(response: Response, decoder: Decoder<T>): Promise<T> {
  let decodedBody: T | undefined;
  try {
    decodedBody = decodeJson(await response.text(), decoder, MAX_RESPONSE_LENGTH);
  } catch {
    throw new HttpError(0);
  }
  if (decodedBody === undefined) throw new HttpError(0);
  return decodedBody;
}

async function requestToken(url: string, body: unknown): Promise<Token> {
  const response = await sendHttpRequest(url, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  return decodeResponse(response, decodeToken);
}

const authorizationHeader = (token: string) => ({ Authorization: `Bearer ${token}` });

/** A token for an anonymous visitor. With `previousToken` the visitor stays the same. */
export function requestVisitorToken(
  origin: string,
  siteKey: string,
  previousToken?: string,
): Promise<Token> {
  return requestToken(`${origin}/v1/visitor/token`, { siteKey, previousToken });
}

export function requestStaffToken(
  origin: string,
  site: string,
  email: string,
  password: string,
  browserToken?: string,
): Promise<Token> {
  return requestToken(`${origin}/v1/agent/sign-in`, { site, email, password, browserToken });
}

/**
 * Uploads a file for a message of this conversation. Retrying after status 413 or 415 is useless.
 */
export async function uploadAttachment(
  origin: string,
  token: string,
  conversationId: string,
  file: File,
): Promise<Attachment> {
  const url = `${origin}/v1/conversations/${encodeURIComponent(conversationId)}/attachments`;
  const headers = {
    ...authorizationHeader(token),
    "Content-Type": file.type || "application/octet-stream",
    "X-File-Name": encodeURIComponent(file.name),
  };
  const response = await uploads.runInTurn(() =>
    sendHttpRequest(url, { method: "POST", headers, body: file }, FILE_TRANSFER_TIMEOUT_MS),
  );
  return decodeResponse(response, decodeAttachment);
}

function downloadBlob(url: string, token: string): Promise<Blob> {
  const headers = authorizationHeader(token);
  return downloads.runInTurn(async () =>
    (await sendHttpRequest(url, { headers }, FILE_TRANSFER_TIMEOUT_MS)).blob(),
  );
}

export async function downloadAttachment(
  origin: string,
  token: string,
  attachmentId: string,
): Promise<Blob> {
  const url = `${origin}/v1/attachments/${encodeURIComponent(attachmentId)}`;
  return downloadBlob(url, token);
}

export async function downloadTranscript(
  origin: string,
  token: string,
  conversationId: string,
  format: "json" | "text",
): Promise<Blob> {
  const id = encodeURIComponent(conversationId);
  const url = `${origin}/v1/conversations/${id}/transcript?format=${format}`;
  return downloadBlob(url, token);
}

/** The address of the live connection on the same host. */
export function webSocketUrl(origin: string): string {
  return `${origin.replace(/^http/, "ws")}/v1/ws`;
}
