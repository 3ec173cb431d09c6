// The totals and the plots of a period, against the period before.

import type { ComponentChildren } from "preact";
import { Badge, Card } from "../../kit";
import { lazyComponent } from "../../navigation/lazy";
import { useStaffStore } from "../../store/use-workspace";
import { FigureTiles } from "./figure-tiles";
import { conversationsHref } from "./report-address";
import {
  describeChange,
  FIGURES,
  type FigureName,
  figureTitle,
  formatFigure,
  hasValue,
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

interface TotalsProps {
  report: ComparedReport;
  names: FigureName[];
}

function describeTotal(report: ComparedReport, name: FigureName) {
  const { data, isLoading } = report.before;
  const figure = FIGURES[name];
  const value = figure.read(report.present.data?.rows?.[0] ?? {});
  // Older conversations have had more time to be resolved, so their number says nothing.
  const isCompared = data && !isLoading && name !== "stillOpen";
  const earlierRow = isCompared ? data.rows?.[0] : undefined;
  const before = earlierRow && figure.read(earlierRow);
  return {
    title: figureTitle(name),
    value: formatFigure(figure.unit, value),
    href: conversationsHref(figure.list),
    hint: t.optional(`meaning.${name}`),
    change: describeChange(figure, value, before),
    note: before === undefined ? "" : t("before", { value: formatFigure(figure.unit, before) }),
  };
}

export function ComparedTotals({ report, names }: TotalsProps) {
  return <FigureTiles tiles={names.map((name) => describeTotal(report, name))} />;
}

/** A quiet line below the tiles, with those of the figures that have a value. */
export function FurtherTotals({ report, names }: TotalsProps) {
  const measured = names.filter((name) => hasValue(name, report.present.data?.rows?.[0] ?? {}));
  if (measured.length === 0) return null;
  return (
    <div class="cluster further-totals">
      {measured.map((name) => {
        const { title, value, href, hint, change } = describeTotal(report, name);
        return (
          <a key={name} href={href} data-tooltip={hint}>
            <span class="muted">{title}</span> <strong>{value}</strong>{" "}
            {change && <Badge tone={change.tone}>{change.text}</Badge>}
          </a>
        );
      })}
    </div>
  );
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
  const earlierData = name === "stillOpen" ? undefined : before.data;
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
          before={listGroups(earlierData, dimension, earlier).map(toPoint)}
        />
      </div>
    </Card>
  );
}
