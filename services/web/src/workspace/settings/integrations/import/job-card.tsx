// The imports from one old desk: the progress of the latest run, the report, and the next steps.

import type { ImportCount, ImportJob } from "@frontdesk/client/api";
import { DownloadIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { saveBlob } from "../../../../ui/files/save-blob";
import { type CsvCell, formatCsv } from "../../../../ui/files/spreadsheet-csv";
import { describeTime } from "../../../language/dates";
import { roundToShownUnit, shortWaitText } from "../../../language/durations";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { describeFailure } from "../../../problems/problem-texts";
import { useStaffStore } from "../../../store/use-workspace";
import { Button, Card, ConfirmButton, Notice, Table, type Tone } from "../../kit";
import { describeKind, findImportSource } from "./import-sources";
import { TokenFields } from "./start-dialog";
import { t } from "./texts";

const FIGURES = ["imported", "updated", "skipped", "rejected"] as const;
const TONES: Record<string, Tone> = { FINISHED: "good", PAUSED: "warning", NEEDS_TOKEN: "warning" };

interface JobProps {
  job: ImportJob;
  reload(): void;
  runAgain(): void;
}

const readState = (job: ImportJob) => job.state?.replace("IMPORT_JOB_STATE_", "") ?? "";

export function JobCard(props: JobProps) {
  const { job } = props;
  const { counts = [], removed = 0, kept = 0, secondsLeft, waitsUntil } = job;
  const state = readState(job);
  const started = t("started", { url: job.login?.url ?? "", time: describeTime(job.startedAt) });
  const sentences = [
    t.optional(`state.${state}`, { removed, kept }),
    waitsUntil && t("waits", { time: describeTime(waitsUntil) }),
    secondsLeft &&
      t("timeLeft", { time: shortWaitText(roundToShownUnit(Math.max(60, secondsLeft) * 1_000)) }),
  ];

  return (
    <Card
      title={findImportSource(job.login).name}
      description={started}
      actions={<JobActions {...props} />}
    >
      <Notice tone={counts.some((count) => count.rejected) ? "warning" : TONES[state]}>
        {sentences.filter(Boolean).join(" ")}
        {job.problem && state !== "NEEDS_TOKEN" && <p lang="en">{job.problem}</p>}
      </Notice>
      {state === "RUNNING" && <ProgressBar counts={counts} />}
      {!state.startsWith("UNDO") && (
        <div class="import-counts">
          <CountTable counts={counts} />
        </div>
      )}
      {job.reportLines ? <ReportDownload job={job} /> : null}
    </Card>
  );
}

function ProgressBar({ counts }: { counts: ImportCount[] }) {
  const sum = (figure: Exclude<keyof ImportCount, "kind">) =>
    counts.reduce((sum, count) => sum + (count.total ? (count[figure] ?? 0) : 0), 0);
  const read = FIGURES.reduce((read, figure) => read + sum(figure), 0);
  const share = read > 0 && { max: sum("total"), value: read };
  return <progress class="import-progress" aria-label={t("progress")} {...share} />;
}

function CountTable({ counts }: { counts: ImportCount[] }) {
  const figures = FIGURES.map((figure) => ({ title: t(`count.${figure}`) }));
  return (
    <Table label={t("progress")} columns={[""]} figures={[{ title: t("count.total") }, ...figures]}>
      {counts.map((count) => (
        <tr key={count.kind}>
          <th scope="row">{describeKind(count.kind)}</th>
          <td class="numeric muted">{count.total?.toLocaleString(PAGE_LANGUAGE)}</td>
          {FIGURES.map((figure) => (
            <td key={figure} class="numeric">
              {(count[figure] ?? 0).toLocaleString(PAGE_LANGUAGE)}
            </td>
          ))}
        </tr>
      ))}
    </Table>
  );
}

function JobActions({ job, reload, runAgain }: JobProps) {
  const store = useStaffStore();
  const state = readState(job);
  const confirm = (method: "CancelImport" | "UndoImport", label: string, help: string) => (
    <ConfirmButton
      danger
      key={method}
      label={label}
      describeError={describeFailure}
      submit={() => store.call(method, { importId: job.importId ?? "" }).then(reload)}
    >
      <p>{help}</p>
    </ConfirmButton>
  );

  if (state === "UNDOING") return null;
  return job.endedAt ? (
    <>
      {state !== "UNDONE" && confirm("UndoImport", t("undo"), t("undoHelp"))}
      <Button onClick={runAgain}>{t("again")}</Button>
    </>
  ) : (
    <>
      {confirm("CancelImport", t("stop"), t("stopHelp"))}
      {state !== "RUNNING" && <ResumeButton job={job} reload={reload} />}
    </>
  );
}

function ResumeButton({ job, reload }: Pick<JobProps, "job" | "reload">) {
  const store = useStaffStore();
  const [login, setLogin] = useState(job.login ?? {});
  const { token = "", docsToken = "" } = login;
  const resume = () =>
    store.call("ResumeImport", { importId: job.importId ?? "", token, docsToken }).then(reload);
  return (
    <ConfirmButton
      class="primary"
      label={t("resume")}
      submit={resume}
      describeError={describeFailure}
    >
      <p>{t("resumeHelp")}</p>
      <TokenFields login={login} onChange={setLogin} />
    </ConfirmButton>
  );
}

function ReportDownload({ job: { importId = "", reportLines = 0 } }: Pick<JobProps, "job">) {
  const store = useStaffStore();
  const download = async () => {
    const rows: CsvCell[][] = [[t("reportKind"), t("reportId"), t("reportProblem")]];
    let pageToken = "";
    do {
      const page = await store.call("GetImportReport", { importId, pageToken });
      for (const line of page.lines ?? [])
        rows.push([describeKind(line.kind), line.externalId, line.problem]);
      pageToken = page.nextPageToken ?? "";
    } while (pageToken);

    const csv = formatCsv(rows, PAGE_LANGUAGE);
    saveBlob(new Blob([csv], { type: "text/csv;charset=utf-8" }), "frontdesk_import_report.csv");
  };

  return (
    <div class="cluster">
      <span class="grow muted">{t("reportLines", { count: reportLines })}</span>
      <Button onClick={() => store.attempt(download)}>
        <DownloadIcon /> {t("report")}
      </Button>
    </div>
  );
}
