// Reads the CSV files that spreadsheets and other desks write. Pure.

import Papa from "papaparse";
import { restoreGuardedText } from "../../ui/spreadsheet-csv";

export interface CsvRow {
  /** As a spreadsheet shows it. */
  number: number;
  cells: string[];
}

export interface CsvTable {
  titles: string[];
  rows: CsvRow[];
  /** They have too many values, which would land in the wrong fields. */
  shiftedRows: CsvRow[];
}

export interface CsvProblem {
  problem: "notCsv" | "noRows" | "openQuote";
  row?: number;
}

/** Excel writes Windows-1252 unless its user asks for Unicode. */
function decodeText(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder("utf-16le").decode(bytes);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder("windows-1252").decode(bytes);
  }
}

/** Only the titles decide, because values often have commas without quotation marks. */
function findDelimiter(text: string): string {
  const [titles = ""] = text
    .trimStart()
    .replace(/"[^"]*"/g, "")
    .split("\n", 1);
  const count = (delimiter: string) => titles.split(delimiter).length;
  return [";", "\t", ","].reduce((best, other) => (count(other) > count(best) ? other : best));
}

export function readCsvTable(bytes: Uint8Array): CsvTable | CsvProblem {
  // A first line such as `sep=;` is a hint for Excel.
  const text = decodeText(bytes)
    .replace(/\r\n?/g, "\n")
    .replace(/^sep=.\n/, "");
  if (text.includes("\0")) return { problem: "notCsv" };

  const { data, errors } = Papa.parse<string[]>(text, { delimiter: findDelimiter(text) });
  if (errors[0]) return { problem: "openQuote", row: (errors[0].row ?? 0) + 1 };

  const readCell = (cell: string) => restoreGuardedText(cell).trim();
  const [first, ...rows] = data
    .map((cells, index) => ({ number: index + 1, cells: cells.map(readCell) }))
    .filter(({ cells }) => cells.some(Boolean));
  if (!first || rows.length === 0) return { problem: "noRows" };

  const fits = ({ cells }: CsvRow) => !cells.slice(first.cells.length).some(Boolean);
  return {
    titles: first.cells,
    rows: rows.filter(fits),
    shiftedRows: rows.filter((row) => !fits(row)),
  };
}
