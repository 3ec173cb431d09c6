// Keeps the choices of a report in the page's address. A value that makes no sense is ignored.

import { currentRoute, navigate, routeHref } from "../../navigation/router";
import { listDays, PERIOD_PRESETS, periodOfPreset, rangeOfPeriod } from "./report-period";

export const BROWSER_TIME_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone || "UTC";
export const GROUP_DIMENSIONS = ["queue", "agent", "channel", "tag"] as const;
/** These choices go along to the other pages of Reports. */
const SHARED_PARAMETERS = [
  "period",
  "first",
  "last",
  "zone",
  "businessHours",
  "filter",
  "by",
  "plot",
];

type QueryChanges = Record<string, string | string[] | undefined>;
export type ReportScope = ReturnType<typeof parseScope>;

/** The first choice is the default. */
export function readChoice<const Choice extends string>(
  name: string,
  choices: readonly [Choice, ...Choice[]],
): Choice {
  return choices.find((choice) => choice === currentRoute().query.get(name)) ?? choices[0];
}

function parseTimeZone(timeZone: string): string {
  try {
    Intl.DateTimeFormat("en", { timeZone });
    return timeZone;
  } catch {
    return BROWSER_TIME_ZONE;
  }
}

export function parseScope(query: URLSearchParams, nowMs: number) {
  const timeZone = parseTimeZone(query.get("zone") ?? "");
  const preset = PERIOD_PRESETS.find((preset) => preset === query.get("period")) ?? "7";
  const isCustom = query.get("period") === "custom";
  const period = isCustom
    ? { firstDay: query.get("first") ?? "", lastDay: query.get("last") ?? "", timeZone }
    : periodOfPreset(preset, timeZone, nowMs);
  const filters = query.getAll("filter");
  const businessHours = query.has("businessHours");
  // The common part of all requests. There is none while the chosen days are no period.
  const request =
    listDays(period).length > 0
      ? { ...rangeOfPeriod(period), timeZone, filters, businessHours }
      : undefined;
  return { preset: isCustom ? "custom" : preset, period, filters, businessHours, request };
}

function pickParameters(names: Iterable<string>): QueryChanges {
  return Object.fromEntries([...names].map((name) => [name, currentRoute().query.getAll(name)]));
}

export function reportHref(page: string, changes: QueryChanges = {}): string {
  return routeHref(["reports", page], { ...pickParameters(SHARED_PARAMETERS), ...changes });
}

/** Changes parameters of the present address, without a step in the history. */
export function changeQuery(changes: QueryChanges): void {
  const { feature, path, query } = currentRoute();
  const href = routeHref([feature, ...path], { ...pickParameters(query.keys()), ...changes });
  navigate(href, { replace: true });
}

/** `groups` narrow the report's filters, such as `day=2026-11-24`. */
export function conversationsHref(list: string, ...groups: string[]): string {
  return reportHref("conversations", { list, group: groups });
}
