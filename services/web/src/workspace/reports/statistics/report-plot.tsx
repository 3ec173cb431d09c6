// Draws a figure over time beside the period before. The table has the same values for the keyboard.

import {
  BarController,
  BarElement,
  CategoryScale,
  Chart,
  type ChartConfiguration,
  LinearScale,
  LineController,
  LineElement,
  PointElement,
  Tooltip,
} from "chart.js";
import { useEffect, useRef } from "preact/hooks";
import { navigate } from "../../navigation/router";
import { type FigureUnit, formatFigure } from "./report-figures";
import { t } from "./texts";

Chart.register(BarController, BarElement, CategoryScale, LinearScale);
Chart.register(LineController, LineElement, PointElement, Tooltip);

/** Steps of a time axis that people read as round, in seconds. */
const TIME_STEPS = [1, 5, 15, 30, 60, 120, 300, 600, 1_800, 3_600, 7_200, 21_600, 86_400];

interface PlotProps {
  title: string;
  unit: FigureUnit;
  before: PlotPoint[];
  present: (PlotPoint & { href: string })[];
}

interface PlotPoint {
  label: string;
  value: number | undefined;
}

export default function ReportPlot(props: PlotProps) {
  const canvas = useRef<HTMLCanvasElement>(null);
  useEffect(() => {
    const element = canvas.current;
    if (!element) return;
    const draw = () => {
      Chart.getChart(element)?.destroy();
      return new Chart(element, configurePlot(props, getComputedStyle(element)));
    };
    const colourScheme = matchMedia("(prefers-color-scheme: dark)");
    colourScheme.addEventListener("change", draw);
    draw();
    return () => {
      colourScheme.removeEventListener("change", draw);
      Chart.getChart(element)?.destroy();
    };
  }, [JSON.stringify(props)]);
  const measured = props.present.filter(({ value }) => value !== undefined);
  const texts = measured
    .sort((a, b) => Number(b.value) - Number(a.value))
    .map(({ label, value }) => `${label} · ${formatFigure(props.unit, value)}`);
  if (!texts[0]) return <p class="muted">{t("nothingMeasured")}</p>;
  const extremes = { title: props.title, highest: texts[0], lowest: texts.at(-1) ?? "" };
  return <canvas ref={canvas} role="img" aria-label={t("plotSummary", extremes)} />;
}

function configurePlot(props: PlotProps, style: CSSStyleDeclaration): ChartConfiguration {
  const { unit, before, present } = props;
  const toDataset = (points: PlotPoint[], colour: string) => ({
    data: points.map(({ value }) => value ?? null),
    backgroundColor: style.getPropertyValue(colour),
    borderColor: style.getPropertyValue(colour),
    borderWidth: unit === "count" ? 0 : 2,
    borderRadius: 3,
    maxBarThickness: 22,
    pointRadius: points.length > 40 ? 1 : 2.5,
    cubicInterpolationMode: "monotone" as const,
    spanGaps: true,
    clip: 6,
  });
  const describePoint = (item: { datasetIndex: number; dataIndex: number }) => {
    const point = [present, before][item.datasetIndex]?.[item.dataIndex];
    return ` ${point?.label} · ${formatFigure(unit, point?.value)}`;
  };
  Chart.defaults.font.family = style.fontFamily;
  return {
    type: unit === "count" ? "bar" : "line",
    data: {
      labels: present.map(({ label }) => label),
      datasets: [toDataset(present, "--series-1"), toDataset(before, "--line-strong")],
    },
    options: {
      animation: false,
      maintainAspectRatio: false,
      interaction: { mode: "index", intersect: false },
      onClick: (_, [item]) => {
        const point = item && present[item.index];
        // On a touch screen, a tap shows the values.
        if (point && matchMedia("(hover: hover)").matches) navigate(point.href);
      },
      plugins: { tooltip: { padding: 10, callbacks: { title: () => "", label: describePoint } } },
      scales: configureAxes(props, style),
    },
  };
}

function configureAxes({ unit, before, present }: PlotProps, style: CSSStyleDeclaration) {
  const color = style.getPropertyValue("--muted");
  const highest = Math.max(...[...before, ...present].map(({ value = 0 }) => value));
  const range = {
    count: { min: 0 },
    seconds: { min: 0 },
    share: { min: 0, max: 1 },
    rating: { min: 1, max: 5 },
    score: { min: 0, max: 100 },
    nps: { min: -100, max: 100 },
  }[unit];
  const ticks = {
    color,
    padding: 8,
    maxTicksLimit: 6,
    precision: unit === "share" ? 2 : 0,
    stepSize: unit === "seconds" ? TIME_STEPS.find((step) => step * 5 >= highest) : undefined,
    callback: (value: string | number) => formatFigure(unit, Number(value)),
  };
  const hidden = { display: false };
  return {
    x: { grid: hidden, border: hidden, ticks: { color, maxRotation: 0, autoSkipPadding: 12 } },
    y: {
      ...range,
      ticks,
      border: hidden,
      grid: { drawTicks: false, color: style.getPropertyValue("--line") },
    },
  };
}
