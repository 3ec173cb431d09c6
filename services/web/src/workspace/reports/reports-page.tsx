// The page Reports: the totals of a period, and its figures by day, hour, queue, agent or tag.

import type { StatisticsRow } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { createIcon } from "../../ui/icons";
import { Card, EmptyState, LoadFailure, Page, SegmentedField } from "../settings/kit";
import { useAdminCall } from "../settings/use-admin-call";
import { defaultPeriodChoice, PeriodFields } from "./period-fields";
import { FIGURES, formatFigure } from "./report-figures";
import {
  DIMENSIONS,
  isTimeDimension,
  listGroups,
  type Report,
  type ReportDimension,
} from "./report-groups";
import { listDays } from "./report-period";
import { ReportPlot } from "./report-plot";
import { ReportTable } from "./report-table";
import { t } from "./texts";
import { useReport } from "./use-report";
import "./reports.css";

const ReportsIcon = createIcon(<path d="M4 20h16M7 16.5v-5M12 16.5v-12M17 16.5v-8" />);

export const REPORTS_PAGE = {
  path: "reports",
  title: () => t("title"),
  Icon: ReportsIcon,
  View: ReportsPage,
};

const MAIN_FIGURES = ["chats", "firstAnswer", "handling", "stars", "nps"] as const;

function ReportsPage() {
  const [choice, setChoice] = useState(defaultPeriodChoice);
  const [dimension, setDimension] = useState<ReportDimension>();
  const isValid = listDays(choice.period).length > 0;
  const { report, error, isLoading, reload } = useReport(isValid ? choice.period : undefined);
  const totals = report?.statistics.rows?.[0];
  const isOneDay = report?.period.firstDay === report?.period.lastDay;
  return (
    <Page wide title={t("title")} description={t("description")}>
      <div class="report-toolbar">
        <PeriodFields {...choice} onChange={setChoice} />
        <p class="muted report-status" role="status">
          {isLoading && (
            <>
              <span class="spinner" /> {t("loading")}
            </>
          )}
        </p>
      </div>
      <LoadFailure error={error} reload={reload} />
      {report && (
        <div class="report" aria-busy={isLoading}>
          {totals ? (
            <>
              <ReportTotals totals={totals} />
              <GroupedFigures
                report={report}
                dimension={dimension ?? (isOneDay ? "hour_of_day" : "day")}
                onChange={setDimension}
              />
            </>
          ) : (
            <Card>
              <EmptyState title={t("noChats")} Icon={ReportsIcon}>
                {t("noChatsHelp")}
              </EmptyState>
            </Card>
          )}
        </div>
      )}
    </Page>
  );
}

function ReportTotals({ totals }: { totals: StatisticsRow }) {
  const notes = {
    chats: t("servedCount", { count: FIGURES.served.read(totals) ?? 0 }),
    firstAnswer: t("median"),
    handling: t("average"),
    stars: t("ratingCount", { count: FIGURES.ratings.read(totals) ?? 0 }),
    nps: t("answerCount", { count: FIGURES.npsAnswers.read(totals) ?? 0 }),
  };
  return (
    <dl class="report-totals">
      {MAIN_FIGURES.map((name) => (
        <div key={name}>
          <dt>{FIGURES[name].title}</dt>
          <dd class="report-total">
            {formatFigure(FIGURES[name].unit, FIGURES[name].read(totals))}
          </dd>
          <dd class="muted">{notes[name]}</dd>
        </div>
      ))}
    </dl>
  );
}

interface GroupedFiguresProps {
  report: Report;
  dimension: ReportDimension;
  onChange(dimension: ReportDimension | undefined): void;
}

function GroupedFigures({ report, dimension, onChange }: GroupedFiguresProps) {
  const queues = useAdminCall("ListQueues", {}).data?.queues ?? [];
  const titles = queues.map(({ queue = "", title }) => ({ name: queue, title }));
  const groups = listGroups(report, dimension, titles);
  const isOverTime = isTimeDimension(dimension);
  return (
    <>
      <SegmentedField<ReportDimension>
        label={t("groupBy")}
        options={DIMENSIONS.map((value) => ({ value, label: t(`dimension.${value}`) }))}
        value={dimension}
        onChange={onChange}
      />
      <div class="report-plots">
        {MAIN_FIGURES.map((name) => (
          <ReportPlot key={name} figure={FIGURES[name]} groups={groups} isOverTime={isOverTime} />
        ))}
      </div>
      <ReportTable key={dimension} period={report.period} dimension={dimension} groups={groups} />
    </>
  );
}
