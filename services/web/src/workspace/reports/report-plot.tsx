// One figure as an SVG plot: over time, or as bars for the largest groups.
//
// Positions are percentages, so that a plot fits any width and its text keeps its size.

import { useState } from "preact/hooks";
import { choosePlotScale, type PlotScale } from "./plot-scale";
import { type FigureUnit, formatFigure, type ReportFigure } from "./report-figures";
import type { ReportGroup } from "./report-groups";
import { t } from "./texts";

interface PlotPoint extends ReportGroup {
  value: number | undefined;
}

interface PlotProps {
  points: PlotPoint[];
  unit: FigureUnit;
  scale: PlotScale;
  description: string;
}

const MAX_BARS = 8;
const BAR_ROW_HEIGHT = 38;
const MAX_BAR_LABEL_LENGTH = 26;
/** Narrow plots show every second one. */
const MAX_AXIS_LABELS = 8;

const percent = (share: number) => `${(share * 100).toFixed(2)}%`;

interface ReportPlotProps {
  figure: ReportFigure;
  groups: ReportGroup[];
  isOverTime: boolean;
}

export function ReportPlot({ figure, groups, isOverTime }: ReportPlotProps) {
  const [pointedIndex, setPointedIndex] = useState<number>();
  const { title, unit } = figure;
  const shown = isOverTime ? groups : groups.slice(0, MAX_BARS);
  const points = shown.map((group) => ({ ...group, value: figure.read(group.row) }));
  const ranked = points
    .filter(({ value }) => value !== undefined)
    .sort((a, b) => (b.value ?? 0) - (a.value ?? 0));
  const [highest, lowest] = [ranked[0], ranked.at(-1)];
  const describe = ({ label, value }: PlotPoint) => `${label} · ${formatFigure(unit, value)}`;
  const pointed = isOverTime ? points[pointedIndex ?? -1] : undefined;
  const plot = highest &&
    lowest && {
      points,
      unit,
      scale: choosePlotScale(unit, highest.value ?? 0),
      description: t("plotSummary", {
        title,
        highest: describe(highest),
        lowest: describe(lowest),
      }),
    };
  return (
    <figure class="report-plot">
      <figcaption>
        <strong>{title}</strong>
        <span class="muted">
          {pointed && describe(pointed)}
          {shown.length < groups.length && t("largestGroups", { value: MAX_BARS })}
        </span>
      </figcaption>
      {!plot && <p class="muted plot-empty">{t("nothingMeasured")}</p>}
      {plot && isOverTime && <TimePlot {...plot} onPoint={setPointedIndex} />}
      {plot && !isOverTime && <BarPlot {...plot} />}
    </figure>
  );
}

function TimePlot(props: PlotProps & { onPoint(index: number | undefined): void }) {
  const { points, unit, scale, description, onPoint } = props;
  const x = (position: number) => percent(position / points.length);
  const y = (value: number) => percent(1 - scale.share(value));
  const labelInterval = Math.ceil(points.length / MAX_AXIS_LABELS);
  const drawPoint = ({ value, shortLabel, csvLabel }: PlotPoint, index: number) => {
    const next = points[index + 1]?.value;
    const middle = x(index + 0.5);
    return (
      <g key={csvLabel} onPointerEnter={() => onPoint(index)}>
        <rect class="plot-slot" x={x(index)} width={x(1)} height="100%" />
        {value !== undefined && unit === "count" && (
          <rect
            class="plot-mark"
            x={x(index + 0.18)}
            y={y(value)}
            width={x(0.64)}
            height={percent(scale.share(value))}
            rx="2"
          />
        )}
        {value !== undefined && unit !== "count" && (
          <circle class="plot-mark" cx={middle} cy={y(value)} r={points.length > 45 ? 1.5 : 3} />
        )}
        {value !== undefined && unit !== "count" && next !== undefined && (
          <line class="plot-line" x1={middle} y1={y(value)} x2={x(index + 1.5)} y2={y(next)} />
        )}
        {index % labelInterval === 0 && (
          <text
            class={index % (2 * labelInterval) === 0 ? undefined : "minor-label"}
            x={middle}
            y="100%"
            dy="19"
            text-anchor="middle"
          >
            {shortLabel}
          </text>
        )}
      </g>
    );
  };
  return (
    <svg
      class="time-plot"
      role="img"
      aria-label={description}
      onPointerLeave={() => onPoint(undefined)}
    >
      {scale.ticks.map((tick) => (
        <g key={tick}>
          <line class="plot-grid" data-zero={tick === 0} x2="100%" y1={y(tick)} y2={y(tick)} />
          <text x="-8" y={y(tick)} dy="4" text-anchor="end">
            {formatAxisValue(unit, tick)}
          </text>
        </g>
      ))}
      {points.map(drawPoint)}
    </svg>
  );
}

/** An axis has room for one unit of time only. */
function formatAxisValue(unit: FigureUnit, value: number): string {
  if (unit !== "seconds") return formatFigure(unit === "stars" ? "count" : unit, value);
  if (value === 0 || value % 60 !== 0) return t("seconds", { value });
  return value % 3_600 === 0 ? formatFigure(unit, value) : t("minutes", { value: value / 60 });
}

function BarPlot({ points, unit, scale, description }: PlotProps) {
  const zero = scale.share(0);
  return (
    <svg
      class="bar-plot"
      role="img"
      aria-label={description}
      height={points.length * BAR_ROW_HEIGHT}
    >
      {points.map(({ label, value, row }, index) => {
        const end = scale.share(value ?? 0);
        const bar = { y: 21, height: 8, rx: 4 };
        return (
          <g key={row.key?.[0]} transform={`translate(0 ${index * BAR_ROW_HEIGHT})`}>
            <text y="14">{shortenLabel(label)}</text>
            <text class="plot-value" x="100%" y="14" text-anchor="end">
              {formatFigure(unit, value)}
            </text>
            <rect class="plot-track" width="100%" {...bar} />
            <rect
              class="plot-mark"
              data-negative={end < zero}
              x={percent(Math.min(zero, end))}
              width={percent(Math.abs(end - zero))}
              {...bar}
            />
          </g>
        );
      })}
    </svg>
  );
}

function shortenLabel(label: string): string {
  const letters = [...label];
  if (letters.length <= MAX_BAR_LABEL_LENGTH) return label;
  return `${letters.slice(0, MAX_BAR_LABEL_LENGTH - 1).join("")}…`;
}
