// Shows what an import will do or has done with the rows of a table.

import type { TableProblem } from "@frontdesk/client/api";
import { saveBlob } from "../../../ui/files/save-blob";
import { formatCsv } from "../../../ui/files/spreadsheet-csv";
import { Button, Notice, Table } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { countOutcomes, type ReadTable, type RowResult } from "./table-import";
import { t } from "./texts";

const SHOWN_PROBLEMS = 10;
const MAX_ROW_LENGTH = 80;

const TRANSLATED_PROBLEMS = [
  "wrong_encoding",
  "other_format",
  "too_large",
  "no_rows",
  "open_quote",
  "no_titles",
  "extra_cells",
  "rounded_number",
  "ends_in_zeros",
  "damaged_cell",
  "no_record",
  "repetition",
  "phone_as_number",
] as const;

const KEY_TARGETS = {
  external_id: "external_id",
  customer_id: "frontdesk_id",
  email: "email",
} as const;

export function describeProblem({ code, text = "", row = 0, column = "" }: TableProblem): string {
  if (code === "shared_key") {
    const target = KEY_TARGETS[column as keyof typeof KEY_TARGETS] ?? "name";
    return t("problem.shared_key", { row: String(row), column: t(`target.${target}`) });
  }
  const known = TRANSLATED_PROBLEMS.find((translated) => translated === code);
  return known ? t(`problem.${known}`, { row: String(row), column }) : text;
}

function describeRow({ row, result }: RowResult): string {
  if (result?.outcome === "IMPORT_OUTCOME_ERASED") return t("erased");
  const own = row.problem ? describeProblem(row.problem) : "";
  const rejection = result?.problem?.replace(/^invalid argument: /, "");
  return [own, rejection, ...(result?.warnings ?? [])].filter(Boolean).join("; ");
}

export function RowReport({ table, results }: { table: ReadTable; results: RowResult[] }) {
  const counts = countOutcomes(results);
  const problems = results
    .map((result) => ({ ...result.row, outcome: result.outcome, text: describeRow(result) }))
    .filter(({ text }) => text);
  // A thousand warnings must not hide the one row that is left out.
  const rank = ({ outcome }: { outcome: string }) => ["skipped", "rejected"].indexOf(outcome);
  const shown = [...problems].sort((a, b) => rank(b) - rank(a)).slice(0, SHOWN_PROBLEMS);

  const download = () => {
    const titles = (table.columns ?? []).map(({ title }) => title);
    const lines = problems.map(({ number, text, cells = [] }) => [number, text, ...cells]);
    const csv = formatCsv([[t("row"), t("problem"), ...titles], ...lines], PAGE_LANGUAGE);
    saveBlob(new Blob([csv], { type: "text/csv" }), "import-report.csv");
  };
  return (
    <>
      <Notice tone={counts.rejected > 0 ? "warning" : undefined}>{t("counts", counts)}</Notice>
      {shown.length > 0 && (
        <Table label={t("problem")} columns={[t("row"), t("problem")]}>
          {shown.map(({ number, text, cells = [] }) => (
            <tr key={number}>
              <th scope="row">{number}</th>
              <td class="csv-problem">
                {text}
                <p class="muted">{cells.filter(Boolean).join(" · ").slice(0, MAX_ROW_LENGTH)}</p>
              </td>
            </tr>
          ))}
        </Table>
      )}
      {shown.length > 0 && (
        <div>
          <Button onClick={download}>{t("report")}</Button>
        </div>
      )}
    </>
  );
}
