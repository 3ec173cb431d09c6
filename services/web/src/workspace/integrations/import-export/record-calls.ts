// Exports and imports records with many calls, and waits when the server is busy.

import {
  type ApiRequest,
  HttpError,
  type ImportRecord,
  type ImportResult,
} from "@frontdesk/client/api";
import type { StaffStore } from "../../store/staff-store";

const MAX_ATTEMPTS = 30;
const RECORDS_PER_CALL = 100;
/** Each call with canned replies makes a version of the settings, so it takes many of them. */
const CANNED_REPLIES_PER_CALL = 5_000;
/** A call may have 4 MiB, and a character takes up to three bytes. */
const CHARACTERS_PER_CALL = 1_300_000;

/** All these calls may be repeated. */
export async function callPatiently<Answer>(call: () => Promise<Answer>): Promise<Answer> {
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

function* splitIntoBatches(all: ImportRecord[]): Generator<ImportRecord[]> {
  let batch: ImportRecord[] = [];
  let characters = 0;
  for (const record of all) {
    const length = JSON.stringify(record).length;
    const most = record.cannedReply ? CANNED_REPLIES_PER_CALL : RECORDS_PER_CALL;
    if (batch.length >= most || (batch.length > 0 && characters + length > CHARACTERS_PER_CALL)) {
      yield batch;
      batch = [];
      characters = 0;
    }
    batch.push(record);
    characters += length;
  }
  if (batch.length > 0) yield batch;
}

/** For the records of a table, whose numbers the server has checked. Gives each call's results. */
export async function* importRecords(
  store: StaffStore,
  all: ImportRecord[],
  isPreview: boolean,
): AsyncGenerator<ImportResult[]> {
  const method = isPreview ? "PreviewImportRecords" : "ImportRecords";
  for (const records of splitIntoBatches(all)) {
    const answer = await callPatiently(() => store.call(method, { records, exactNumbers: true }));
    yield answer.results ?? [];
  }
}
