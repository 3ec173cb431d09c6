// Changes of queues and calendars that keep the references between them valid. Pure.

import { foldText } from "../../../../ui/text/fold-text";
import type { DocumentCalendar, DocumentQueue, SiteDocument } from "../../document/site-document";
import { uniqueName } from "../rules/rule-document";
import { USUAL_SHIFT, WEEKDAYS } from "./opening-hours";

/** The name of a site's first calendar. The pages show it in their own language. */
export const MAIN_CALENDAR = "opening-hours";

const MAX_NAME_LENGTH = 56;

/** A name of `a-z`, `0-9` and `-` that no item has yet. It begins with a letter, as a priority's must. */
export function toUniqueName(title: string, fallback: string, items: readonly { name: string }[]) {
  const words =
    foldText(title)
      .replace(/['’]/g, "")
      .match(/[a-z0-9]+/g) ?? [];
  const parts = /^[a-z]/.test(words[0] ?? "") ? words : [fallback, ...words];
  return uniqueName(parts.join("-").slice(0, MAX_NAME_LENGTH).replace(/-$/, ""), items, "-");
}

/** Opens from Monday to Friday. A site's first calendar applies to all its queues. */
export function addCalendar(document: SiteDocument, added: DocumentCalendar): SiteDocument {
  const { name } = added;
  const { calendars = [], queues } = document;
  const week = Object.fromEntries(WEEKDAYS.slice(0, 5).map((day) => [day, [USUAL_SHIFT]]));
  return {
    ...document,
    calendars: [...calendars, { ...added, week }],
    queues: calendars.length > 0 ? queues : queues?.map((queue) => ({ ...queue, hours: name })),
  };
}

/** Its queues are always open afterwards. */
export function removeCalendar(document: SiteDocument, name: string): SiteDocument {
  const calendars = document.calendars?.filter((calendar) => calendar.name !== name);
  const detach = (queue: DocumentQueue) => {
    const { hours, when_closed: _policy, ...rest } = queue;
    return hours === name ? rest : queue;
  };
  const queues = document.queues?.map(detach);
  return { ...document, calendars: calendars?.length ? calendars : undefined, queues };
}

export function defaultQueueName(document: SiteDocument): string | undefined {
  return document.default_queue ?? document.queues?.[0]?.name;
}

/** The hours of the default queue, which a new queue gets too. Absent if that queue is always open. */
export function defaultHours(document: SiteDocument): string | undefined {
  return document.queues?.find(({ name }) => name === defaultQueueName(document))?.hours;
}
