// Turns a breakdown of the statistics into named groups, in the order in which the page shows them.

import type { GetStatisticsResponse, StatisticsRow } from "@frontdesk/client/api";
import { channelTitle } from "../../channels/messengers/site-channels";
import { PAGE_LANGUAGE } from "../../language/page-language";
import type { StaffStore } from "../../store/staff-store";
import { listDays, type ReportPeriod } from "./report-period";
import { t } from "./texts";

export interface ReportGroup {
  key: string;
  /** Selects the group in a request, such as `queue=sales`. */
  filter: string;
  row: StatisticsRow;
}

export const HOUR_KEYS = Array.from({ length: 24 }, (_, hour) => String(hour).padStart(2, "0"));

const createDayFormat = (options: Intl.DateTimeFormatOptions) =>
  new Intl.DateTimeFormat(PAGE_LANGUAGE, { timeZone: "UTC", ...options });
const SHORT_DAY = createDayFormat({ day: "numeric", month: "short" });
const DAY = createDayFormat({ weekday: "short", day: "numeric", month: "short" });
const WEEKDAY = createDayFormat({ weekday: "short" });
const HOUR = createDayFormat({ timeStyle: "short" });

/** 1 January 2024 was a Monday. */
export const weekdayName = (key: string) => WEEKDAY.format(Date.UTC(2024, 0, Number(key) % 7 || 0));
export const hourName = (key: string) => HOUR.format((Number(key) % 24 || 0) * 3_600_000);

export function periodName({ firstDay, lastDay }: ReportPeriod): string {
  return SHORT_DAY.formatRange(Date.parse(firstDay), Date.parse(lastDay));
}

export function timeDimensionOf({ firstDay, lastDay }: ReportPeriod) {
  return firstDay === lastDay ? "hour_of_day" : "day";
}

/** The filter may come from an address, so it can be any text. */
export function groupName(
  filter: string,
  store: StaffStore,
  statistics?: GetStatisticsResponse,
): string {
  const [dimension, key = ""] = filter.split(/=(.*)/s);
  if (!key) return t.optional(`none.${dimension}`) ?? filter;
  if (dimension === "day") return DAY.format(Date.parse(key) || 0);
  if (dimension === "hour_of_day") return hourName(key);
  if (dimension === "weekday") return weekdayName(key);
  if (dimension === "queue") return store.queueTitle(key);
  if (dimension === "channel") return channelTitle(key);
  return dimension === "agent" ? statistics?.agentNames?.[key] || t("otherAgent") : key;
}

/** Lists all days or hours, also the empty ones. Other groups begin with the most conversations. */
export function listGroups(
  statistics: GetStatisticsResponse | undefined,
  dimension: string,
  period: ReportPeriod,
): ReportGroup[] {
  const breakdown = statistics?.breakdowns?.find((one) => one.dimension === dimension);
  const rows = new Map(breakdown?.rows?.map((row) => [row.key?.[0] ?? "", row]));
  const toGroup = (key: string) => ({
    key,
    filter: `${dimension}=${key}`,
    row: rows.get(key) ?? {},
  });
  if (dimension === "day") return listDays(period).map(toGroup);
  if (dimension === "hour_of_day") return HOUR_KEYS.map(toGroup);
  const count = ({ row }: ReportGroup) =>
    row.counts?.[dimension === "agent" ? "replies" : "new"] ?? 0;
  return [...rows.keys()].map(toGroup).sort((a, b) => count(b) - count(a));
}
