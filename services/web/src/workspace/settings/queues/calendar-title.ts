// A calendar has no title in the document, so the pages derive one from its name.

import { MAIN_CALENDAR } from "./queue-edits";
import { t } from "./texts";

export function calendarTitle(name: string): string {
  if (name === MAIN_CALENDAR) return t("mainHours");
  return name.charAt(0).toUpperCase() + name.slice(1).replaceAll("-", " ");
}
