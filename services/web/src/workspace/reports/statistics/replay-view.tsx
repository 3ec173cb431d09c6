// Simulates past live chats with another team or other settings, beside what really happened.

import type { ApiRequest, ReplayChatsResponse } from "@frontdesk/client/api";
import { HttpError } from "@frontdesk/client/staff";
import { FlaskConicalIcon, UserMinusIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import {
  Button,
  bindText,
  Card,
  EmptyState,
  Form,
  Labeled,
  LoadFailure,
  Loading,
  Notice,
  Picker,
  Table,
} from "../../kit";
import { currentRoute } from "../../navigation/router";
import { describeProblem } from "../../problems/problem-texts";
import { findColleague, useColleagueNames, useColleagues } from "../../store/colleagues";
import { useStaffStore } from "../../store/use-workspace";
import { FigureTiles } from "./figure-tiles";
import { QueryNumber, readNumber } from "./query-fields";
import { changeQuery, type ReportScope } from "./report-address";
import { describeChange, formatFigure } from "./report-figures";
import { PeriodFields } from "./report-toolbar";
import { t } from "./texts";
import { useReport } from "./use-report";

const EXTRA_AGENTS = { name: "extra", min: 0, max: 500, initial: 1 };
const CAPACITY = { name: "capacity", min: 1, max: 100 };
/** The first four also have a tile. */
const COMPARED_FIGURES = [
  { name: "accepted", title: t("accepted"), unit: "count", better: 1 },
  { name: "missed", title: t("figure.missed"), unit: "count", better: -1 },
  { name: "waitP50Seconds", title: t("medianWait"), unit: "seconds", better: -1 },
  { name: "waitP95Seconds", title: t("longWait"), unit: "seconds", better: -1 },
  { name: "liveChats", title: t("figure.live"), unit: "count", better: 0 },
  { name: "unserved", title: t("figure.unserved"), unit: "count", better: -1 },
  { name: "serviceLevel", title: t("serviceLevel"), unit: "share", better: 1 },
] as const;
/** The API leaves out a count of 0. */
const NO_CHATS = { liveChats: 0, accepted: 0, missed: 0, unserved: 0 };

export function ReplayView({ scope }: { scope: ReportScope }) {
  const [document, setDocument] = useState("");
  const [submitted, setSubmitted] = useState<ApiRequest<"ReplayChats">>();
  const request = {
    from: scope.request?.from,
    to: scope.request?.to,
    extraAgents: readNumber(EXTRA_AGENTS),
    capacity: readNumber(CAPACITY),
    absentAgentIds: currentRoute().query.getAll("absent"),
    document: document.trimEnd(),
  };
  return (
    <>
      <div class="cluster figure-toolbar">
        <PeriodFields scope={scope} />
      </div>
      <div class="report-plan">
        <Card title={t("scenario")} description={t("scenarioHelp")}>
          <Form class="stack" submit={() => setSubmitted(request)}>
            <QueryNumber label={t("extraAgents")} {...EXTRA_AGENTS} />
            <QueryNumber label={t("capacity")} placeholder={t("asToday")} {...CAPACITY} />
            <AbsentAgentsField ids={request.absentAgentIds} />
            <DocumentField text={document} onChange={setDocument} />
            <button type="submit" class="primary" disabled={!scope.request}>
              {t("simulate")}
            </button>
          </Form>
        </Card>
        {/* A result never stands beside another scenario than its own. */}
        {JSON.stringify(submitted) === JSON.stringify(request) ? (
          <ReplayResult request={request} />
        ) : (
          <EmptyState title={t("replayIntro")} Icon={FlaskConicalIcon}>
            {t("replayHelp")}
          </EmptyState>
        )}
      </div>
    </>
  );
}

function AbsentAgentsField({ ids }: { ids: string[] }) {
  const store = useStaffStore();
  const [text, setText] = useState("");
  const options = useColleagues(text).map(({ agent }) => ({
    value: agent?.id ?? "",
    label: agent?.name ?? "",
  }));
  useColleagueNames(ids);
  const names = ids.flatMap((id) => findColleague(store, id)?.name ?? []);
  const toggle = (id: string) =>
    changeQuery({ absent: ids.includes(id) ? ids.filter((one) => one !== id) : [...ids, id] });
  return (
    <Picker
      label={t("leaveOut")}
      Icon={UserMinusIcon}
      options={options}
      value={ids}
      onType={setText}
      onPick={toggle}
    >
      <span class="truncated">
        {ids[0] ? t("without", { names: names.join(", ") }) : t("leaveOut")}
      </span>
    </Picker>
  );
}

function DocumentField({ text, onChange }: { text: string; onChange(text: string): void }) {
  const store = useStaffStore();
  const insert = () =>
    store.attempt(async () => onChange((await store.call("GetConfiguration", {})).yaml ?? ""));
  const help = store.isAdministrator && !text && (
    <Button class="link-button" onClick={insert}>
      {t("insertSettings")}
    </Button>
  );
  return (
    <Labeled label={t("otherSettings")} help={help}>
      <textarea
        rows={text ? 14 : 2}
        spellcheck={false}
        placeholder={t("asToday")}
        {...bindText(text, onChange)}
      />
    </Labeled>
  );
}

function ReplayResult({ request }: { request: ApiRequest<"ReplayChats"> }) {
  const { data, error, reload } = useReport("ReplayChats", request);
  if (error instanceof HttpError && error.code === "ERROR_CODE_INVALID_ARGUMENT")
    return (
      <Notice tone="bad">
        {t(error.problems[0] ? "badScenario" : "tooManyChats")}
        {error.problems.map((problem) => (
          <p key={problem}>
            <code>{problem.field}</code> {describeProblem(problem)}
          </p>
        ))}
      </Notice>
    );
  if (!data) return error ? <LoadFailure error={error} reload={reload} /> : <Loading rows={6} />;
  if (!data.conversations) return <EmptyState title={t("noLiveChats")} Icon={FlaskConicalIcon} />;
  const real = { ...NO_CHATS, ...data.total?.real };
  const replayed = { ...NO_CHATS, ...data.total?.replayed };
  const tiles = COMPARED_FIGURES.slice(0, 4).map(({ name, title, ...figure }) => ({
    title,
    value: formatFigure(figure.unit, replayed[name]),
    change: describeChange(figure, replayed[name], real[name]),
    note: t("inReality", { value: formatFigure(figure.unit, real[name]) }),
  }));
  return (
    <div class="stack">
      <FigureTiles tiles={tiles} />
      <QueueComparisons result={data} />
      <Notice tone="neutral">{t("replayAssumptions")}</Notice>
    </div>
  );
}

function QueueComparisons({ result }: { result: ReplayChatsResponse }) {
  const store = useStaffStore();
  const description = t("replayOccupancy", {
    real: formatFigure("share", result.occupancy),
    replayed: formatFigure("share", result.replayedOccupancy),
  });
  return (
    <Card title={t("realAndSimulated")} description={description}>
      <div class="report-table">
        <Table
          label={t("realAndSimulated")}
          columns={[t("dimension.queue")]}
          figures={COMPARED_FIGURES}
        >
          {result.queues?.map(({ queue, real, replayed }) => (
            <tr key={queue}>
              <th scope="row">{store.queueTitle(queue)}</th>
              {COMPARED_FIGURES.map(({ name, unit }) => {
                const [was, is] = [real, replayed].map((one) =>
                  formatFigure(unit, { ...NO_CHATS, ...one }[name]),
                );
                return (
                  <td key={name} class="numeric">
                    {was !== is && <span class="muted">{was} →</span>} {is}
                  </td>
                );
              })}
            </tr>
          ))}
        </Table>
      </div>
    </Card>
  );
}
