// The figures of a report: where each is in a row of statistics, and how it is written.

import type { StatisticsRow } from "@frontdesk/client/api";
import { PAGE_LANGUAGE } from "../page-language";
import { t } from "./texts";

export type FigureUnit = "count" | "seconds" | "stars" | "nps" | "share";

export interface ReportFigure {
  title: string;
  unit: FigureUnit;
  /** `undefined` if nothing was measured. */
  read(row: StatisticsRow): number | undefined;
}

function countFigure(title: string, name: string): ReportFigure {
  return { title, unit: "count", read: (row) => row.counts?.[name] ?? 0 };
}

function durationFigure(title: string, name: string, part: "p50" | "mean"): ReportFigure {
  const read = (row: StatisticsRow) => {
    const duration = row.durations?.[name]?.[part];
    return duration === undefined ? undefined : Number.parseFloat(duration);
  };
  return { title, unit: "seconds", read };
}

type MeanName = "rating" | "nps" | "answeredInTime" | "slaMet";

function meanFigure(title: string, unit: FigureUnit, name: MeanName): ReportFigure {
  return { title, unit, read: (row) => (row[name] === undefined ? undefined : Number(row[name])) };
}

/** In the order of the columns of the table and of the CSV file. */
export const FIGURES = {
  chats: countFigure(t("chats"), "arrivals"),
  served: countFigure(t("served"), "served"),
  abandoned: countFigure(t("abandoned"), "abandoned"),
  unserved: countFigure(t("unserved"), "unserved"),
  firstAnswer: durationFigure(t("firstAnswer"), "first_response", "p50"),
  handling: durationFigure(t("handling"), "handling", "mean"),
  stars: meanFigure(t("stars"), "stars", "rating"),
  ratings: countFigure(t("ratings"), "rated"),
  nps: meanFigure(t("nps"), "nps", "nps"),
  npsAnswers: countFigure(t("npsAnswers"), "nps_answers"),
  resolution: durationFigure(t("resolution"), "resolution", "p50"),
  inTime: meanFigure(t("inTime"), "share", "answeredInTime"),
  slaMet: meanFigure(t("slaMet"), "share", "slaMet"),
};

const createFormat = (options: Intl.NumberFormatOptions) =>
  new Intl.NumberFormat(PAGE_LANGUAGE, { maximumFractionDigits: 0, ...options }).format;

const NUMBER_FORMATS = {
  count: createFormat({}),
  stars: createFormat({ minimumFractionDigits: 1, maximumFractionDigits: 1 }),
  share: createFormat({ style: "percent" }),
  nps: createFormat({ signDisplay: "exceptZero" }),
};

export function formatFigure(unit: FigureUnit, value: number | undefined): string {
  if (value === undefined) return "–";
  return unit === "seconds" ? formatSeconds(Math.round(value)) : NUMBER_FORMATS[unit](value);
}

/** At most two units: "45 s", "3 min 5 s", "2 h". */
function formatSeconds(total: number): string {
  const hours = Math.floor(total / 3_600);
  const minutes = Math.floor(total / 60) % 60;
  const seconds = hours > 0 ? 0 : total % 60;
  const parts = [
    hours > 0 && t("hours", { value: hours }),
    minutes > 0 && t("minutes", { value: minutes }),
    (seconds > 0 || total === 0) && t("seconds", { value: seconds }),
  ];
  return parts.filter(Boolean).join(" ");
}
