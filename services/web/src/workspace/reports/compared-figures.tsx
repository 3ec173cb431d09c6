// The totals and the plots of a period, against the period before.

import type { ComponentChildren } from "preact";
import { Card } from "../kit";
import { lazyComponent } from "../navigation/lazy";
import { useStaffStore } from "../store/use-workspace";
import { FigureTiles } from "./figure-tiles";
import { conversationsHref } from "./report-address";
import {
  describeChange,
  FIGURES,
  type FigureName,
  figureTitle,
  formatFigure,
} from "./report-figures";
import {
  groupName,
  listGroups,
  periodName,
  type ReportGroup,
  timeDimensionOf,
} from "./report-groups";
import { periodBefore } from "./report-period";
import { t } from "./texts";
import type { ComparedReport } from "./use-report";

const ReportPlot = lazyComponent(() => import("./report-plot"));

export function ComparedTotals({ report, names }: { report: ComparedReport; names: FigureName[] }) {
  const { data, isLoading } = report.before;
  const tiles = names.map((name) => {
    const figure = FIGURES[name];
    const value = figure.read(report.present.data?.rows?.[0] ?? {});
    const before = data && !isLoading ? figure.read(data.rows?.[0] ?? {}) : undefined;
    return {
      title: figureTitle(name),
      value: formatFigure(figure.unit, value),
      href: conversationsHref(figure.list),
      hint: t.optional(`meaning.${name}`),
      change: describeChange(figure, value, before),
      note: t("before", { value: formatFigure(figure.unit, before) }),
    };
  });
  return <FigureTiles tiles={tiles} />;
}

interface PlotCardProps {
  report: ComparedReport;
  name: FigureName;
  actions?: ComponentChildren;
}

export function PlotCard({ report: { scope, present, before }, name, actions }: PlotCardProps) {
  const store = useStaffStore();
  const { unit, list, read } = FIGURES[name];
  const [dimension, earlier] = [timeDimensionOf(scope.period), periodBefore(scope.period)];
  const toPoint = ({ filter, row }: ReportGroup) => ({
    label: groupName(filter, store),
    value: read(row),
    href: conversationsHref(list, filter),
  });
  const legend = (
    <span class="cluster report-legend">
      <span>{periodName(scope.period)}</span> <span>{periodName(earlier)}</span>
    </span>
  );
  return (
    <Card title={figureTitle(name)} description={legend} actions={actions}>
      <div class="report-plot">
        <ReportPlot
          title={figureTitle(name)}
          unit={unit}
          present={listGroups(present.data, dimension, scope.period).map(toPoint)}
          before={listGroups(before.data, dimension, earlier).map(toPoint)}
        />
      </div>
    </Card>
  );
}
