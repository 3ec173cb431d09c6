// Turns a breakdown of the statistics into named groups, in the order in which the page shows them.

import type { GetStatisticsResponse, StatisticsRow } from "@frontdesk/client/api";
import { PAGE_LANGUAGE } from "../page-language";
import { FIGURES } from "./report-figures";
import { listDays, type ReportPeriod } from "./report-period";
import { t } from "./texts";

export const DIMENSIONS = ["day", "hour_of_day", "queue", "agent", "tag"] as const;
export type ReportDimension = (typeof DIMENSIONS)[number];

export interface Report {
  period: ReportPeriod;
  statistics: GetStatisticsResponse;
}

export interface ReportGroup {
  label: string;
  /** For the axis of a plot. */
  shortLabel: string;
  /** A spreadsheet recognises days and hours in this form. */
  csvLabel: string;
  row: StatisticsRow;
}

const createDayFormat = (options: Intl.DateTimeFormatOptions) =>
  new Intl.DateTimeFormat(PAGE_LANGUAGE, { timeZone: "UTC", ...options }).format;
const formatShortDay = createDayFormat({ day: "numeric", month: "short" });
const formatDay = createDayFormat({ weekday: "short", day: "numeric", month: "short" });
const formatHour = createDayFormat({ timeStyle: "short" });

export function isTimeDimension(dimension: ReportDimension): boolean {
  return dimension === "day" || dimension === "hour_of_day";
}

/** Lists all days or hours, also those without chats. Other groups begin with the most chats. */
export function listGroups(
  { period, statistics }: Report,
  dimension: ReportDimension,
  queues: readonly { name: string; title?: string | undefined }[],
): ReportGroup[] {
  const breakdown = statistics.breakdowns?.find((one) => one.dimension === dimension);
  const rows = new Map(breakdown?.rows?.map((row) => [row.key?.[0] ?? "", row]));
  if (dimension === "day")
    return listDays(period).map((day) => ({
      label: formatDay(Date.parse(day)),
      shortLabel: formatShortDay(Date.parse(day)),
      csvLabel: day,
      row: rows.get(day) ?? {},
    }));
  if (dimension === "hour_of_day")
    return Array.from({ length: 24 }, (_, hour) => {
      const key = String(hour).padStart(2, "0");
      const label = formatHour(hour * 3_600_000);
      return { label, shortLabel: label, csvLabel: `${key}:00`, row: rows.get(key) ?? {} };
    });
  const nameOf = {
    queue: (key: string) => queues.find(({ name }) => name === key)?.title ?? key,
    agent: (key: string) => (key ? statistics.agentNames?.[key] || t("otherAgent") : t("noAgent")),
    tag: (key: string) => key || t("noTag"),
  }[dimension];
  const countChats = ({ row }: ReportGroup) => FIGURES.chats.read(row) ?? 0;
  return [...rows]
    .map(([key, row]) => {
      const label = nameOf(key);
      return { label, shortLabel: label, csvLabel: label, row };
    })
    .sort((a, b) => countChats(b) - countChats(a));
}
