// The figures of a report: where each is in a row of statistics, and how it is written.

import type { StatisticsRow } from "@frontdesk/client/api";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { t } from "./texts";

export type FigureUnit = "count" | "seconds" | "rating" | "nps" | "share" | "score";

/** The lists of conversations. Each has those with the first figure and without the second. */
export const COUNTED_LISTS = {
  new: ["new"],
  replied: ["replied"],
  resolved: ["resolved"],
  stillOpen: ["still_open"],
  missed: ["missed"],
  unserved: ["unserved"],
  firstResponse: ["first_response"],
  resolution: ["resolution"],
  handling: ["handling"],
  slaMissed: ["counted_for_sla", "within_sla"],
  slaMet: ["within_sla"],
  ratings: ["rated"],
  badRatings: ["rated", "satisfied"],
  goodRatings: ["satisfied"],
  reviews: ["reviews"],
  npsAnswers: ["nps_answers"],
  detractors: ["detractors"],
  promoters: ["promoters"],
  withAssistant: ["with_assistant"],
  confirmed: ["assistant_confirmed"],
  left: ["assistant_left"],
  handedOver: ["assistant_handed_over"],
  replies: ["replies"],
  withReply: ["resolved_with_reply"],
  withoutReply: ["resolved_without_reply"],
  automatically: ["resolved_automatically"],
  notSeen: ["not_seen"],
  spam: ["spam"],
} as const;
export type CountedListName = keyof typeof COUNTED_LISTS;

export interface ReportFigure {
  unit: FigureUnit;
  /** The list to which the figure leads. */
  list: CountedListName;
  /** 1 if a higher value is better, -1 if a lower one is, and 0 if neither. */
  better: number;
  /** `undefined` if nothing was measured. */
  read(row: StatisticsRow): number | undefined;
}

function countFigure(list: CountedListName, better = 0): ReportFigure {
  return { unit: "count", list, better, read: (row) => row.counts?.[COUNTED_LISTS[list][0]] ?? 0 };
}

/** Reads a duration of the API, such as `1.5s`. */
export function parseSeconds(duration: string | undefined): number | undefined {
  return duration === undefined ? undefined : Number.parseFloat(duration);
}

function durationFigure(list: CountedListName, part: "p50" | "mean"): ReportFigure {
  const read = (row: StatisticsRow) =>
    parseSeconds(row.durations?.[COUNTED_LISTS[list][0]]?.[part]);
  return { unit: "seconds", list, better: -1, read };
}

type MeanName = "rating" | "csat" | "iqs" | "nps" | "slaMet";

function meanFigure(name: MeanName, unit: FigureUnit, list: CountedListName): ReportFigure {
  return { unit, list, better: 1, read: (row) => row[name] };
}

/** In the order of the columns of the table and of the CSV file. */
const OVERVIEW_FIGURES = {
  new: countFigure("new"),
  replied: countFigure("replied"),
  resolved: countFigure("resolved"),
  stillOpen: countFigure("stillOpen"),
  firstResponse: durationFigure("firstResponse", "p50"),
  csat: meanFigure("csat", "share", "ratings"),
  replies: countFigure("replies"),
  resolution: durationFigure("resolution", "p50"),
  slaMet: meanFigure("slaMet", "share", "slaMet"),
  missed: countFigure("missed", -1),
  notSeen: countFigure("notSeen", -1),
  unserved: countFigure("unserved", -1),
  handling: durationFigure("handling", "mean"),
  nps: meanFigure("nps", "nps", "npsAnswers"),
  iqs: meanFigure("iqs", "score", "reviews"),
  rating: meanFigure("rating", "rating", "ratings"),
  ratings: countFigure("ratings"),
  npsAnswers: countFigure("npsAnswers"),
};
export const FIGURES = {
  ...OVERVIEW_FIGURES,
  withReply: countFigure("withReply"),
  withoutReply: countFigure("withoutReply"),
  automatically: countFigure("automatically"),
  spam: countFigure("spam"),
  withAssistant: countFigure("withAssistant"),
  confirmed: countFigure("confirmed", 1),
  left: countFigure("left"),
  handedOver: countFigure("handedOver"),
};
export type FigureName = keyof typeof FIGURES;
/** These have a tab of their own. */
export const ASSISTANT_FIGURES = ["withAssistant", "confirmed", "left", "handedOver"] as const;
/** The parts of "Resolved". */
export const OUTCOME_FIGURES = ["withReply", "withoutReply", "automatically", "notSeen"] as const;
export const FIGURE_NAMES = Object.keys(OVERVIEW_FIGURES) as FigureName[];

export function figureTitle(name: FigureName | CountedListName): string {
  return t.optional(`figure.${name}`) ?? name;
}

/** False for a count of 0, and for a time or a share that was not measured. */
export function hasValue(name: FigureName, row: StatisticsRow): boolean {
  const { unit, read } = FIGURES[name];
  return read(row) !== (unit === "count" ? 0 : undefined);
}

const POINTS = { share: 100, rating: 10, nps: 1, score: 100 };

/** Counts and times change in per cent, the others in points. `undefined` if that says nothing. */
export function describeChange(
  { unit, better }: Pick<ReportFigure, "unit" | "better">,
  value: number | undefined,
  before: number | undefined,
) {
  const isRelative = unit === "count" || unit === "seconds";
  if (value === undefined || before === undefined || (isRelative && before === 0)) return undefined;
  // Points are rounded first, so that the change is the difference of the two shown values.
  const steps = isRelative
    ? Math.round((value / before - 1) * 100)
    : Math.round(value * POINTS[unit]) - Math.round(before * POINTS[unit]);
  if (steps === 0) return undefined;
  const size = Math.abs(steps);
  const points = t("points", {
    value: unit === "rating" || unit === "score" ? size / POINTS[unit] : size,
  });
  const text = (steps > 0 ? "+" : "−") + (isRelative ? formatFigure("share", size / 100) : points);
  return { text, tone: (["bad", "neutral", "good"] as const)[Math.sign(steps) * better + 1] };
}

const createFormat = (options: Intl.NumberFormatOptions) =>
  new Intl.NumberFormat(PAGE_LANGUAGE, { maximumFractionDigits: 0, ...options }).format;

const NUMBER_FORMATS = {
  count: createFormat({}),
  rating: createFormat({ minimumFractionDigits: 1, maximumFractionDigits: 1 }),
  score: createFormat({ maximumFractionDigits: 2 }),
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
