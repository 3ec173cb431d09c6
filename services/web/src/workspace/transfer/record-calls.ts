// Exports and imports records with many calls, and waits when the server is busy.

import {
  type ApiRequest,
  HttpError,
  type ImportRecord,
  type ImportResult,
} from "@frontdesk/client/api";
import type { StaffStore } from "../store/staff-store";

const MAX_ATTEMPTS = 30;
const RECORDS_PER_CALL = 50;

/** All these calls may be repeated. */
async function callPatiently<Answer>(call: () => Promise<Answer>): Promise<Answer> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof HttpError && error.retryable) || attempt === MAX_ATTEMPTS) throw error;
      const pauseMs = error.retryAfterMs || 500 + Math.random() * 1_000;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}

export async function* exportPages(store: StaffStore, kind: ApiRequest<"ExportRecords">["kind"]) {
  const request = { kind, pageToken: "" };
  do {
    const page = await callPatiently(() => store.call("ExportRecords", request));
    yield page;
    request.pageToken = page.nextPageToken ?? "";
  } while (request.pageToken);
}

/** `undefined` if the file was deleted meanwhile, or the virus scanner has blocked it. */
export async function exportFile(store: StaffStore, fileId: string): Promise<Blob | undefined> {
  const parts: BlobPart[] = [];
  const request = { fileId, offset: 0 };
  try {
    do {
      const part = await callPatiently(() => store.call("ExportFile", request));
      parts.push(Uint8Array.from(atob(part.content ?? ""), (byte) => byte.charCodeAt(0)));
      request.offset = part.nextOffset ?? 0;
    } while (request.offset);
  } catch (error) {
    if (error instanceof HttpError && [404, 409].includes(error.status)) return undefined;
    throw error;
  }
  return new Blob(parts);
}

/** Gives one result for each record. */
export async function* importRecords(
  store: StaffStore,
  all: ImportRecord[],
): AsyncGenerator<ImportResult> {
  for (let start = 0; start < all.length; start += RECORDS_PER_CALL) {
    const records = all.slice(start, start + RECORDS_PER_CALL);
    const answer = await callPatiently(() => store.call("ImportRecords", { records }));
    yield* answer.results ?? [];
  }
}
