// Imports a CSV file or a workbook: choose it, map its columns, and see what would change before
// anything is stored.

import "./csv-import.css";
import type { TableOptions } from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";
import {
  Button,
  Dialog,
  FormDialog,
  Labeled,
  Notice,
  renderOptions,
  Switch,
  Table,
} from "../../kit";
import { requestErrorText } from "../../problems/request-error-texts";
import { useStaffStore } from "../../store/use-workspace";
import { describeProblem, RowReport } from "./row-report";
import {
  countOutcomes,
  type FileContent,
  MAX_FILE_BYTES,
  prepareFile,
  type ReadTable,
  type RowResult,
  readTable,
  sendRows,
} from "./table-import";
import { t } from "./texts";

const TABLE_KINDS = {
  customers: "TABLE_KIND_CUSTOMERS",
  companies: "TABLE_KIND_COMPANIES",
  replies: "TABLE_KIND_CANNED_REPLIES",
} as const;

const SINGLE_TARGETS = [
  "first_name",
  "middle_name",
  "phone",
  "company",
  "priority",
  "external_id",
  "frontdesk_id",
];

type Target = Extract<Parameters<typeof t>[0], `target.${string}`>;

/** Reads the file and tries its rows again whenever the options change. */
function usePreview(file: Promise<FileContent> | undefined, options: TableOptions) {
  const store = useStaffStore();
  const [table, setTable] = useState<ReadTable>();
  const [preview, setPreview] = useState<{ options: TableOptions; results: RowResult[] }>();
  const [progress, setProgress] = useState<number>();
  const [error, setError] = useState("");

  useEffect(() => setTable(undefined), [file]);
  useEffect(() => {
    const outdated = new AbortController();
    const { signal } = outdated;
    const load = async (content: Promise<FileContent>) => {
      const read = await readTable(store, await content, options);
      if (signal.aborted) return;
      setTable(read);
      if (read.problem) return;
      const sending = { isPreview: true, signal, onProgress: setProgress };
      const results = await sendRows(store, read.rows, sending);
      if (results && !signal.aborted) setPreview({ options, results });
    };

    setError("");
    setProgress(file && 0);
    if (file) {
      void load(file)
        .catch((failure) => signal.aborted || setError(requestErrorText(failure)))
        .then(() => signal.aborted || setProgress(undefined));
    }
    return () => outdated.abort();
  }, [store, file, options]);

  // The button must never import what an earlier choice has made of the file.
  const results = preview?.options === options ? preview.results : undefined;
  return { table, results, progress, setProgress, error };
}

interface DialogProps {
  kind: keyof typeof TABLE_KINDS;
  close(): void;
}

export default function CsvImportDialog({ kind, close }: DialogProps) {
  const store = useStaffStore();
  const [file, setFile] = useState<Promise<FileContent>>();
  const [isTooLarge, setTooLarge] = useState(false);
  const [options, setOptions] = useState<TableOptions>({});
  const { table, results, progress, setProgress, error } = usePreview(file, options);
  const [isImporting, setImporting] = useState(false);
  const [finished, setFinished] = useState<RowResult[]>();
  const [closing] = useState(() => new AbortController());
  useEffect(() => () => closing.abort(), []);

  const change = (changes: TableOptions) => setOptions({ ...options, ...changes });
  const chooseFile = (chosen?: File) => {
    const fits = (chosen?.size ?? 0) <= MAX_FILE_BYTES;
    setTooLarge(!fits);
    setFile(chosen && fits ? prepareFile(store, chosen) : undefined);
    setOptions({ kind: TABLE_KINDS[kind], overwrite: options.overwrite });
  };
  const submit = async () => {
    setImporting(true);
    try {
      const sending = { isPreview: false, signal: closing.signal, onProgress: setProgress };
      setFinished(await sendRows(store, table?.rows ?? [], sending));
    } finally {
      setImporting(false);
    }
    return false;
  };

  if (table && finished) {
    return (
      <Dialog title={t("finished")} layout="wide" close={close}>
        <form method="dialog">
          <RowReport table={table} results={finished} />
          <div class="actions">
            <Button class="primary" onClick={close}>
              {t("done")}
            </Button>
          </div>
        </form>
      </Dialog>
    );
  }

  const { imported, updated } = countOutcomes(results ?? []);
  const problem = isTooLarge ? { code: "too_large" } : table?.problem;
  return (
    <FormDialog
      title={t("importCsv")}
      layout="wide"
      submitLabel={results ? t("importRows", { count: imported + updated }) : t("import")}
      canSubmit={imported + updated > 0}
      submit={submit}
      describeError={requestErrorText}
      close={close}
    >
      <fieldset class="csv-choices stack" disabled={isImporting}>
        <Labeled label={t("file")} help={t(`fileHelp.${kind}`)}>
          <input
            type="file"
            class="csv-file"
            accept=".csv,.tsv,.txt,.xlsx"
            onChange={(event) => chooseFile(event.currentTarget.files?.[0])}
          />
        </Labeled>
        {problem && <Notice tone="bad">{describeProblem(problem)}</Notice>}
        {table && <TableChoices table={table} options={options} change={change} />}
      </fieldset>
      {error && <Notice tone="bad">{error}</Notice>}
      {table && results && (
        <section class="stack" aria-label={t("preview")}>
          <strong>{t("preview")}</strong>
          <RowReport table={table} results={results} />
        </section>
      )}
      {progress !== undefined && <progress aria-label={t("importCsv")} value={progress} />}
    </FormDialog>
  );
}

interface ChoicesProps {
  table: ReadTable;
  options: TableOptions;
  change(changes: TableOptions): void;
}

function TableChoices({ table, options, change }: ChoicesProps) {
  const { encodings = [], sheets = [] } = table;
  const hasDoubtfulIds = table.rows.some(({ problem }) => problem?.code === "ends_in_zeros");
  return (
    <>
      {encodings.length > 0 && (
        <Labeled label={t("encoding")} help={t("encodingHelp")}>
          <select
            value={options.encoding ?? ""}
            onChange={(event) => change({ encoding: event.currentTarget.value })}
          >
            <option value="">{t("chooseEncoding")}</option>
            {renderOptions(
              encodings.map(
                ({ encoding = "", text }) => [encoding, `${text} (${encoding})`] as const,
              ),
            )}
          </select>
        </Labeled>
      )}
      {sheets.length > 1 && (
        <Labeled label={t("sheet")}>
          <select
            value={options.sheet ?? table.sheet}
            onChange={(event) => change({ sheet: event.currentTarget.value, columns: {} })}
          >
            {renderOptions(sheets.map((sheet) => [sheet, sheet] as const))}
          </select>
        </Labeled>
      )}
      {!table.problem && <ColumnMapping table={table} options={options} change={change} />}
      {!table.problem && (
        <Switch
          label={t("overwrite")}
          checked={options.overwrite ?? false}
          onChange={(overwrite) => change({ overwrite })}
        />
      )}
      {(hasDoubtfulIds || options.exactNumbers) && (
        <Switch
          label={t("exactNumbers")}
          checked={options.exactNumbers ?? false}
          onChange={(exactNumbers) => change({ exactNumbers })}
        />
      )}
    </>
  );
}

function ColumnMapping({ table, options, change }: ChoicesProps) {
  const choices = (table.targets ?? []).map(
    (name) => [name, t(`target.${name}` as Target)] as const,
  );
  const columns = table.columns ?? [];
  const choose = (key: string, target: string) => {
    // A record has one of these, so the latest choice takes it from any other column.
    const isSingle = SINGLE_TARGETS.includes(target);
    const kept = Object.entries(options.columns ?? {}).filter(
      ([, old]) => !isSingle || old !== target,
    );
    change({ columns: { ...Object.fromEntries(kept), [key]: target } });
  };

  return (
    <Table label={t("importAs")} columns={[t("column"), t("example"), t("importAs")]}>
      {columns.map(({ title, example, target }, index) => (
        <tr key={index}>
          <th scope="row">{title}</th>
          <td class="muted">{example}</td>
          <td>
            <select
              aria-label={title || t("column")}
              value={options.columns?.[`#${index + 1}`] ?? target}
              onChange={(event) => choose(`#${index + 1}`, event.currentTarget.value)}
            >
              {renderOptions(choices)}
            </select>
          </td>
        </tr>
      ))}
    </Table>
  );
}
