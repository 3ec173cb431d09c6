// Times from the server, in the page's language and the browser's time zone.

import { PAGE_LANGUAGE } from "./page-language";

const format = new Intl.DateTimeFormat(PAGE_LANGUAGE, { dateStyle: "medium", timeStyle: "short" });

export function describeTime(timestamp: string | undefined): string {
  const timeMs = Date.parse(timestamp ?? "");
  return Number.isNaN(timeMs) ? "" : format.format(timeMs);
}
