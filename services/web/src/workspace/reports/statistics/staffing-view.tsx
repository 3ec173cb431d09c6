// The number of agents that the live chats of a usual week, or an expected load, need.

import type { StaffingRow } from "@frontdesk/client/api";
import { UsersIcon } from "lucide-preact";
import { Card, EmptyState, FieldRow, LoadFailure, Loading } from "../../kit";
import { currentRoute } from "../../navigation/router";
import { useStaffStore } from "../../store/use-workspace";
import { FigureTiles } from "./figure-tiles";
import { QueryNumber, QuerySelect, readNumber } from "./query-fields";
import { readChoice, reportHref } from "./report-address";
import { formatFigure } from "./report-figures";
import { hourName, weekdayName } from "./report-groups";
import { addDays, periodOfPreset, type ReportPeriod, rangeOfPeriod } from "./report-period";
import { ZonePicker } from "./report-toolbar";
import { t } from "./texts";
import { useReport } from "./use-report";
import { WeekGrid } from "./week-grid";

/** A number of weeks to measure, or numbers that the user enters. */
const SOURCES = ["1", "2", "4", "12", "expected"] as const;
const NUMBERS = {
  volume: { min: 1, max: 10_000, initial: 100 },
  arrivals: { min: 1, max: 10_000, initial: 30 },
  handling: { min: 1, max: 240, initial: 10 },
  level: { min: 1, max: 99, initial: 80 },
  within: { min: 1, max: 3_600, initial: 30 },
  atOnce: { min: 1, max: 100 },
  occupancy: { min: 10, max: 100, initial: 85 },
  shrinkage: { min: 0, max: 90, initial: 0 },
};
type NumberName = keyof typeof NUMBERS;

const read = (name: NumberName) => readNumber({ name, ...NUMBERS[name] });
/** A plan does not count on visitors who give up. */
const countAgents = (row: StaffingRow) => row.withoutAbandonment?.paidAgents ?? 0;

/** Without a period, it plans the expected load. */
function createPlanRequest(period: ReportPeriod | undefined, filters: string[]) {
  const goal = {
    serviceLevel: read("level") / 100,
    withinSeconds: read("within"),
    concurrentChats: read("atOnce"),
    maxOccupancy: read("occupancy") / 100,
    shrinkage: read("shrinkage") / 100,
  };
  const expectedLoad = {
    arrivalsPerHour: read("arrivals"),
    handlingSeconds: read("handling") * 60,
  };
  if (!period) return { ...goal, expectedLoad };
  const measured = { ...rangeOfPeriod(period), timeZone: period.timeZone, filters };
  return { ...goal, ...measured, typicalWeek: true, volumeFactor: read("volume") / 100 };
}

export function StaffingView({ timeZone }: { timeZone: string }) {
  const store = useStaffStore();
  const source = readChoice("source", SOURCES);
  const { lastDay } = periodOfPreset("yesterday", timeZone, store.serverTimeMs());
  const period =
    source === "expected"
      ? undefined
      : { firstDay: addDays(lastDay, 1 - 7 * Number(source)), lastDay, timeZone };
  const filters = currentRoute()
    .query.getAll("filter")
    .filter((one) => one.startsWith("queue="));
  const queues = (store.team?.queues ?? []).map(
    (queue) => [`queue=${queue}`, store.queueTitle(queue)] as const,
  );
  const sources = SOURCES.map(
    (one) =>
      [one, one === "expected" ? t("ownNumbers") : t("lastWeeks", { count: Number(one) })] as const,
  );
  const load: NumberName[] = period ? ["volume"] : ["arrivals", "handling"];
  return (
    <>
      <div class="cluster figure-toolbar">
        <QuerySelect name="source" label={t("source")} value={source} options={sources} />
        {period && (
          <QuerySelect
            name="filter"
            label={t("dimension.queue")}
            value={filters[0] ?? ""}
            options={[["", t("allQueues")], ...queues]}
          />
        )}
        <span class="grow" />
        {period && <ZonePicker zone={timeZone} />}
      </div>
      <div class="report-plan">
        <Card title={t("goal")} description={t("goalHelp")}>
          <FieldRow>
            {load.concat("level", "within", "atOnce", "occupancy", "shrinkage").map((name) => (
              <QueryNumber
                key={name}
                name={name}
                label={t(`plan.${name}`)}
                placeholder={name !== "atOnce" ? "" : period ? t("asMeasured") : "1"}
                {...NUMBERS[name]}
              />
            ))}
          </FieldRow>
        </Card>
        <StaffingPlan key={source} period={period} filters={filters} />
      </div>
    </>
  );
}

function StaffingPlan({ period, filters }: { period?: ReportPeriod; filters: string[] }) {
  const plan = useReport("PlanStaffing", createPlanRequest(period, filters));
  if (!plan.data) return plan.error ? <LoadFailure {...plan} /> : <Loading rows={6} />;
  const { rows = [] } = plan.data;
  const [peak] = rows.toSorted(
    (a, b) => countAgents(b) - countAgents(a) || Number(b.arrivals) - Number(a.arrivals),
  );
  if (!peak)
    return (
      <EmptyState title={t("noLiveChats")} Icon={UsersIcon}>
        {t("noLiveChatsHelp")}
      </EmptyState>
    );
  const days = { period: "custom", first: period?.firstDay, last: period?.lastDay };
  const cells = rows.map((row) => {
    const { key = [], arrivals = 0 } = row;
    const group = [`weekday=${key[0]}`, `hour_of_day=${key[1]}`];
    const text = t("plannedHour", { agents: countAgents(row), chats: Number(arrivals.toFixed(1)) });
    const href = reportHref("conversations", { ...days, list: "live", filter: filters, group });
    return { key, value: countAgents(row), text, href };
  });
  return (
    <div class="stack report" aria-busy={plan.isLoading}>
      <FigureTiles tiles={period ? listWeekTiles(rows, peak) : listLoadTiles(peak)} />
      {period && (
        <Card title={t("agentsToSchedule")} description={t("scheduleHelp")}>
          <WeekGrid label={t("agentsToSchedule")} cells={cells} />
        </Card>
      )}
    </div>
  );
}

function listWeekTiles(rows: StaffingRow[], peak: StaffingRow) {
  const sum = (read: (row: StaffingRow) => number) =>
    rows.reduce((total, row) => total + read(row), 0);
  const chats = sum((row) => row.arrivals ?? 0);
  const seconds = sum(({ arrivals = 0, handlingSeconds = 0 }) => arrivals * handlingSeconds);
  const [day = "", hour = ""] = peak.key ?? [];
  const note = `${weekdayName(day)} ${hourName(hour)}`;
  return [
    { title: t("peakAgents"), value: formatFigure("count", countAgents(peak)), note },
    { title: t("agentHours"), value: formatFigure("count", sum(countAgents)), note: t("perWeek") },
    { title: t("figure.live"), value: formatFigure("count", chats), note: t("perWeek") },
    {
      title: t("figure.handling"),
      value: formatFigure("seconds", seconds / chats),
      note: t("average"),
    },
  ];
}

function listLoadTiles({ withoutAbandonment: estimate = {} }: StaffingRow) {
  const { paidAgents, agents, serviceLevel, occupancy } = estimate;
  return [
    { title: t("agentsToSchedule"), value: formatFigure("count", paidAgents) },
    { title: t("agentsPresent"), value: formatFigure("count", agents) },
    { title: t("serviceLevel"), value: formatFigure("share", serviceLevel) },
    { title: t("occupancy"), value: formatFigure("share", occupancy) },
  ];
}
