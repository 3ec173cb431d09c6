// The name under which people see opening hours.

import type { SiteDocument } from "../../document/site-document";
import { MAIN_CALENDAR } from "./queue-edits";
import { t } from "./texts";

/** Without a title, the hours called `night-shift` show as "Night shift". */
export function calendarTitle(name: string, { calendars }: SiteDocument): string {
  const title = calendars?.find((calendar) => calendar.name === name)?.title;
  if (title) return title;
  if (name === MAIN_CALENDAR) return t("mainHours");
  return name.charAt(0).toUpperCase() + name.slice(1).replaceAll("-", " ");
}
