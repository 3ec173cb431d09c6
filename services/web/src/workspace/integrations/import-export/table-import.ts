// The steps of a table's import. The server reads the file, as it does for `ctl import`, so this
// page never decodes or splits one.

import type { ImportResult, ImportTable, TableOptions, TableRow } from "@frontdesk/client/api";
import type { StaffStore } from "../../store/staff-store";
import { callPatiently, importRecords } from "./record-calls";

export const MAX_FILE_BYTES = 50 * 1024 * 1024;
const PART_BYTES = 2 * 1024 * 1024;

export interface ReadTable extends Omit<ImportTable, "rows"> {
  rows: TableRow[];
}

export type RowOutcome = "imported" | "updated" | "unchanged" | "rejected" | "skipped";

export interface RowResult {
  row: TableRow;
  outcome: RowOutcome;
  /** Absent for a row without a record. */
  result?: ImportResult;
}

export type FileContent = { content: string } | { partIds: string[] };

function encodeBase64(part: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(part);
  });
}

/** A large file is uploaded once, however often the options change. */
export async function prepareFile(store: StaffStore, file: File): Promise<FileContent> {
  if (file.size <= PART_BYTES) return { content: await encodeBase64(file.slice()) };

  const partIds: string[] = [];
  for (let start = 0; start < file.size; start += PART_BYTES) {
    const content = await encodeBase64(file.slice(start, start + PART_BYTES));
    const { partId = "" } = await callPatiently(() => store.call("UploadImportPart", { content }));
    partIds.push(partId);
  }
  return { partIds };
}

export async function readTable(
  store: StaffStore,
  file: FileContent,
  options: TableOptions,
): Promise<ReadTable> {
  const table = await callPatiently(() => store.call("ReadImportTable", { ...file, options }));
  const lines = (table.rows ?? "").split("\n").filter(Boolean);
  return { ...table, rows: lines.map((line) => JSON.parse(line)) };
}

function judgeRow(row: TableRow, result: ImportResult | undefined, isPreview: boolean): RowOutcome {
  switch (result?.outcome) {
    case "IMPORT_OUTCOME_IMPORTED":
      return isPreview && row.completesEarlierRow ? "updated" : "imported";
    case "IMPORT_OUTCOME_UPDATED":
      return "updated";
    case "IMPORT_OUTCOME_EXISTS":
      return "unchanged";
    case "IMPORT_OUTCOME_ERASED":
      return "skipped";
    default:
      return row.skipped ? "skipped" : "rejected";
  }
}

interface SendOptions {
  isPreview: boolean;
  signal: AbortSignal;
  onProgress(share: number): void;
}

/** Gives one result for each row, or `undefined` once `signal` has ended it. */
export async function sendRows(
  store: StaffStore,
  rows: TableRow[],
  { isPreview, signal, onProgress }: SendOptions,
): Promise<RowResult[] | undefined> {
  const records = rows.flatMap(({ record }) => record ?? []);
  const results: ImportResult[] = [];
  for await (const batch of importRecords(store, records, isPreview)) {
    if (signal.aborted) return undefined;
    results.push(...batch);
    onProgress(results.length / records.length);
  }

  let next = 0;
  return rows.map((row) => {
    const result = row.record && results[next++];
    return { row, result, outcome: judgeRow(row, result, isPreview) };
  });
}

export function countOutcomes(results: RowResult[]): Record<RowOutcome, number> {
  const counts = { imported: 0, updated: 0, unchanged: 0, rejected: 0, skipped: 0 };
  for (const { outcome } of results) counts[outcome]++;
  return counts;
}
