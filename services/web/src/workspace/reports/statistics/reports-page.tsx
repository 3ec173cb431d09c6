// The page Reports: its tabs, the overview, and the ratings.

import { ChartColumnIcon } from "lucide-preact";
import { useMemo } from "preact/hooks";
import { Card, EmptyState, LoadFailure, Loading, Menu, Page, Tabs } from "../../kit";
import { usePageTitle, useRoute } from "../../navigation/router";
import { useStaffStore, useTeam } from "../../store/use-workspace";
import { ComparedTotals, FurtherTotals, PlotCard } from "./compared-figures";
import { CountedConversationsPage, CountedList, SURVEY_LISTS } from "./counted-conversations";
import { GoalsView } from "./goals/goals-view";
import { QuerySelect } from "./query-fields";
import { ReplayView } from "./replay-view";
import {
  conversationsHref,
  parseScope,
  type ReportScope,
  readChoice,
  reportHref,
} from "./report-address";
import {
  ASSISTANT_FIGURES,
  FIGURE_NAMES,
  type FigureName,
  figureTitle,
  hasValue,
  OUTCOME_FIGURES,
} from "./report-figures";
import { ReportTable } from "./report-table";
import { ReportToolbar } from "./report-toolbar";
import { StaffingView } from "./staffing-view";
import { t } from "./texts";
import { type ComparedReport, useComparedReport, useReport } from "./use-report";
import { WeekGrid } from "./week-grid";
import "./reports.css";

const TABS = ["overview", "outcomes", "ratings", "assistant", "goals"] as const;
/** Few people need these, and rarely, so they are in a menu. */
const TOOLS = ["staffing", "replay"] as const;
const MEASURED_VIEWS = {
  overview: Overview,
  outcomes: Outcomes,
  ratings: Ratings,
  assistant: AssistantReport,
};
const isMeasured = (tab: string): tab is keyof typeof MEASURED_VIEWS => tab in MEASURED_VIEWS;
/** These follow the volume in the first row. */
const OTHER_TILES: FigureName[] = ["replied", "resolved", "stillOpen", "firstResponse", "csat"];
const FURTHER_TOTALS: FigureName[] = ["resolution", "slaMet", "missed", "notSeen", "nps", "iqs"];

export default function ReportsPage() {
  const route = useRoute();
  const store = useStaffStore();
  const team = useTeam();
  usePageTitle(t("title"));
  // The store changes with each message. Only the titles of queues matter here.
  return useMemo(() => {
    const [page, scope] = [route.path[0], parseScope(route.query, store.serverTimeMs())];
    if (page === "conversations" && scope.request)
      return <CountedConversationsPage scope={scope} />;
    const tab = [...TABS, ...TOOLS].find((tab) => tab === page) ?? "overview";
    const describe = (id: typeof tab) => ({ id, label: t(`tab.${id}`), href: reportHref(id) });
    const tabs = [...new Set([...TABS, tab])].map(describe);
    const tools = <Menu label={t("planning")} items={TOOLS.map(describe)} />;
    return (
      <Page wide title={t("title")} actions={tools}>
        <Tabs label={t("title")} current={tab} tabs={tabs} />
        {isMeasured(tab) && <MeasuredView scope={scope} tab={tab} />}
        {tab === "goals" && <GoalsView query={route.query} nowMs={store.serverTimeMs()} />}
        {tab === "staffing" && <StaffingView timeZone={scope.period.timeZone} />}
        {tab === "replay" && <ReplayView scope={scope} />}
      </Page>
    );
  }, [route, team]);
}

function MeasuredView({ scope, tab }: { scope: ReportScope; tab: keyof typeof MEASURED_VIEWS }) {
  const View = MEASURED_VIEWS[tab];
  const report = useComparedReport(scope);
  const { present, before } = report;
  const reload = () => {
    present.reload();
    before.reload();
  };
  return (
    <>
      <ReportToolbar scope={scope} statistics={present.data} />
      <LoadFailure error={present.error ?? before.error} reload={reload} />
      {present.data?.rows?.length ? (
        <div class="stack report" aria-busy={present.isLoading}>
          <View report={report} />
        </div>
      ) : present.isLoading ? (
        <Loading rows={8} />
      ) : (
        present.data && (
          <EmptyState title={t("noConversations")} Icon={ChartColumnIcon}>
            {t("noConversationsHelp")}
          </EmptyState>
        )
      )}
    </>
  );
}

function Overview({ report }: { report: ComparedReport }) {
  const totals = report.present.data?.rows?.[0] ?? {};
  // New conversations count for no agent.
  const isOfAgent = report.scope.filters.some((filter) => /^agent=./.test(filter));
  const volume = isOfAgent ? "replies" : "new";
  const plotted = readChoice("plot", ["firstResponse", ...FIGURE_NAMES]);
  const choices = FIGURE_NAMES.slice(1).filter(
    (name) => name === plotted || hasValue(name, totals),
  );
  const choice = (
    <QuerySelect
      name="plot"
      label={t("show")}
      value={plotted}
      options={choices.map((name) => [name, figureTitle(name)])}
    />
  );
  return (
    <>
      <ComparedTotals report={report} names={[volume, ...OTHER_TILES]} />
      <FurtherTotals report={report} names={FURTHER_TOTALS} />
      <div class="report-plots">
        <PlotCard report={report} name={volume} />
        <PlotCard report={report} name={plotted} actions={choice} />
      </div>
      <ReportTable report={report} names={FIGURE_NAMES} />
      {!isOfAgent && <BusyHours scope={report.scope} />}
    </>
  );
}

function BusyHours({ scope }: { scope: ReportScope }) {
  const groupBy = ["weekday", "hour_of_day"];
  const hours = useReport("GetStatistics", { ...scope.request, groupBy, onlyNew: true });
  const cells = (hours.data?.rows ?? []).map(({ key = [], counts }) => ({
    key,
    value: counts?.new ?? 0,
    text: t("conversationCount", { count: counts?.new ?? 0 }),
    href: conversationsHref("new", `weekday=${key[0]}`, `hour_of_day=${key[1]}`),
  }));
  return (
    <Card title={t("busyHours")} description={t("busyHoursHelp")}>
      <LoadFailure {...hours} />
      <WeekGrid label={t("busyHours")} cells={cells.filter(({ value }) => value > 0)} />
    </Card>
  );
}

function Outcomes({ report }: { report: ComparedReport }) {
  return (
    <>
      <ComparedTotals report={report} names={[...OUTCOME_FIGURES]} />
      <FurtherTotals report={report} names={["resolved", "missed", "spam"]} />
      <ReportTable report={report} names={["resolved", ...OUTCOME_FIGURES, "spam"]} />
    </>
  );
}

function Ratings({ report }: { report: ComparedReport }) {
  return (
    <>
      <ComparedTotals report={report} names={["csat", "rating", "ratings", "nps"]} />
      <div class="report-plots report-ratings">
        <CountedList
          title={t("comments")}
          list={readChoice("list", SURVEY_LISTS)}
          request={{ ...report.scope.request }}
          totals={report.present.data?.rows?.[0]}
        />
        <div class="stack">
          <PlotCard report={report} name="csat" />
          <PlotCard report={report} name="nps" />
        </div>
      </div>
    </>
  );
}

function AssistantReport({ report }: { report: ComparedReport }) {
  return (
    <>
      <ComparedTotals report={report} names={[...ASSISTANT_FIGURES]} />
      <div class="report-plots">
        <PlotCard report={report} name="confirmed" />
        <PlotCard report={report} name="handedOver" />
      </div>
    </>
  );
}
