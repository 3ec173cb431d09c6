// Imports a CSV file: choose it, map its columns, and read what has happened to its rows.

import "./csv-import.css";
import type { ImportResult } from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";
import { saveBlob } from "../../ui/save-blob";
import { formatCsv } from "../../ui/spreadsheet-csv";
import { Button, Dialog, FormDialog, Labeled, Notice, renderOptions, Switch, Table } from "../kit";
import { PAGE_LANGUAGE } from "../page-language";
import { requestErrorText } from "../problems/request-error-texts";
import { useStaffStore } from "../store/use-workspace";
import {
  type ColumnTarget,
  CSV_FIELDS,
  type CsvKind,
  guessTargets,
  tableToRecords,
} from "./csv-records";
import { type CsvProblem, type CsvTable, readCsvTable } from "./csv-table";
import { importRecords } from "./record-calls";
import { t } from "./texts";

const SHOWN_PROBLEMS = 10;
const MAX_ROW_LENGTH = 80;
const MAX_EXAMPLE_LENGTH = 40;

export default function CsvImportDialog({ kind, close }: { kind: CsvKind; close(): void }) {
  const store = useStaffStore();
  const [file, setFile] = useState<CsvTable | CsvProblem>();
  const [targets, setTargets] = useState<ColumnTarget[]>([]);
  const [overwrite, setOverwrite] = useState(false);
  const [progress, setProgress] = useState<number>();
  const [results, setResults] = useState<ImportResult[]>();
  const [closing] = useState(() => new AbortController());
  useEffect(() => () => closing.abort(), []);
  const table = file && "rows" in file ? file : undefined;

  const readFile = async (chosen?: File) => {
    const read = chosen && readCsvTable(new Uint8Array(await chosen.arrayBuffer()));
    setFile(read);
    setTargets(read && "rows" in read ? guessTargets(kind, read.titles) : []);
  };
  const submit = async () => {
    const records = table ? tableToRecords(kind, table, { targets, overwrite }) : [];
    const received: ImportResult[] = [];
    for await (const result of importRecords(store, records)) {
      if (closing.signal.aborted) break;
      received.push(result);
      setProgress(received.length / records.length);
    }
    setResults(received);
    return false;
  };

  if (table && results) return <CsvResults table={table} results={results} close={close} />;
  return (
    <FormDialog
      title={t("importCsv")}
      layout="wide"
      submitLabel={table && t("importRows", { count: table.rows.length })}
      canSubmit={targets.some((target) => target !== "skip" && target !== "attribute")}
      submit={submit}
      describeError={requestErrorText}
      close={close}
    >
      <Labeled label={t("file")} help={t(`fileHelp.${kind}`)}>
        <input
          type="file"
          class="csv-file"
          accept=".csv,.tsv,.txt"
          onChange={(event) => readFile(event.currentTarget.files?.[0])}
        />
      </Labeled>
      {file && "problem" in file && (
        <Notice tone="bad">{t(`problem.${file.problem}`, { row: file.row ?? 0 })}</Notice>
      )}
      {table && <ColumnMapping kind={kind} table={table} targets={targets} change={setTargets} />}
      {table && <Switch label={t("overwrite")} checked={overwrite} onChange={setOverwrite} />}
      {progress !== undefined && <progress aria-label={t("importCsv")} value={progress} />}
    </FormDialog>
  );
}

interface ColumnMappingProps {
  kind: CsvKind;
  table: CsvTable;
  targets: ColumnTarget[];
  change(targets: ColumnTarget[]): void;
}

function ColumnMapping({ kind, table, targets, change }: ColumnMappingProps) {
  const choices: ColumnTarget[] = [...CSV_FIELDS[kind], "attribute", "skip"];
  const findExample = (column: number) =>
    table.rows.find(({ cells }) => cells[column])?.cells[column];
  const choose = (column: number, chosen: ColumnTarget) =>
    change(targets.map((target, at) => (at === column ? chosen : target)));

  return (
    <Table label={t("importAs")} columns={[t("column"), t("example"), t("importAs")]}>
      {table.titles.map((title, column) => (
        <tr key={column}>
          <th scope="row">{title}</th>
          <td class="muted">{findExample(column)?.slice(0, MAX_EXAMPLE_LENGTH)}</td>
          <td>
            <select
              aria-label={title || t("column")}
              value={targets[column]}
              onChange={(event) => choose(column, event.currentTarget.value as ColumnTarget)}
            >
              {renderOptions(choices.map((target) => [target, t(`target.${target}`)] as const))}
            </select>
          </td>
        </tr>
      ))}
    </Table>
  );
}

function CsvResults({
  table,
  results,
  close,
}: {
  table: CsvTable;
  results: ImportResult[];
  close(): void;
}) {
  const count = (name: string) =>
    results.filter(({ outcome }) => outcome === `IMPORT_OUTCOME_${name}`).length;
  const counts = {
    imported: count("IMPORTED"),
    updated: count("UPDATED"),
    unchanged: count("EXISTS"),
    skipped: count("ERASED") + count("REJECTED") + table.shiftedRows.length,
  };
  const problems = table.rows.flatMap((row, index) => {
    const { outcome, problem, warnings = [] } = results[index] ?? {};
    const text = outcome === "IMPORT_OUTCOME_ERASED" ? t("erased") : problem || warnings.join("; ");
    return text ? [{ ...row, text }] : [];
  });
  for (const row of table.shiftedRows)
    problems.push({ ...row, text: t("problem.extraCells", { row: row.number }) });

  const downloadReport = () => {
    const lines = problems.map(({ number, text, cells }) => [number, text, ...cells]);
    const csv = formatCsv([[t("row"), t("problem"), ...table.titles], ...lines], PAGE_LANGUAGE);
    saveBlob(new Blob([csv], { type: "text/csv" }), "import-report.csv");
  };
  return (
    <Dialog title={t("finished")} layout="wide" close={close}>
      <form method="dialog">
        <Notice>{t("counts", counts)}</Notice>
        {problems.length > 0 && (
          <Table label={t("problem")} columns={[t("row"), t("problem")]}>
            {problems.slice(0, SHOWN_PROBLEMS).map(({ number, text, cells }) => (
              <tr key={number}>
                <th scope="row">{number}</th>
                <td>
                  {text}
                  <p class="muted">{cells.filter(Boolean).join(" · ").slice(0, MAX_ROW_LENGTH)}</p>
                </td>
              </tr>
            ))}
          </Table>
        )}
        <div class="actions">
          {problems.length > 0 && <Button onClick={downloadReport}>{t("report")}</Button>}
          <Button class="primary" onClick={close}>
            {t("done")}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
