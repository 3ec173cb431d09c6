// The end of a link or of a block, as people read it.

import { parseTimestampMs } from "@frontdesk/client/staff";
import { PAGE_LANGUAGE } from "../../page-language";

const format = new Intl.DateTimeFormat(PAGE_LANGUAGE, { dateStyle: "medium", timeStyle: "short" });

export function formatEnd(timestamp: string | undefined): string {
  return format.format(parseTimestampMs(timestamp, 0));
}
