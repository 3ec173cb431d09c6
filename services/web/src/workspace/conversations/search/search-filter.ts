// The conditions of a search, as the form, the page's address and the server need them.

import type { ApiRequest } from "@frontdesk/client/api";

export const FILTER_KEYS = [
  "q",
  "state",
  "agent",
  "queue",
  "tag",
  "name",
  "address",
  "from",
  "to",
] as const;

export type FilterKey = (typeof FILTER_KEYS)[number];

/** `from` and `to` are days in the browser's time zone, such as 2026-03-31. Both are included. */
export type SearchFilter = Partial<Record<FilterKey, string>>;

export const SEARCHED_STATES = {
  open: "SEARCHED_STATE_OPEN",
  waiting: "SEARCHED_STATE_WAITING",
  assigned: "SEARCHED_STATE_ASSIGNED",
  snoozed: "SEARCHED_STATE_SNOOZED",
  resolved: "SEARCHED_STATE_RESOLVED",
} as const;

/** The server accepts 256 bytes, and a character of this length has at most 3. */
export const MAX_FILTER_LENGTH = 85;

export function filterToQuery(filter: SearchFilter): string {
  const entries = FILTER_KEYS.flatMap((key) => (filter[key] ? [[key, filter[key]]] : []));
  return new URLSearchParams(entries).toString();
}

export function filterFromQuery(query: string): SearchFilter {
  const parameters = new URLSearchParams(query);
  const filter: SearchFilter = {};
  for (const key of FILTER_KEYS) {
    const value = parameters.get(key)?.slice(0, MAX_FILTER_LENGTH);
    if (value) filter[key] = value;
  }
  return filter;
}

export function filterToRequest(filter: SearchFilter): ApiRequest<"SearchConversations"> {
  const state = Object.entries(SEARCHED_STATES).find(([name]) => name === filter.state)?.[1];
  const [startedFrom, startedBefore] = [startOfDay(filter.from, 0), startOfDay(filter.to, 1)];
  return {
    text: filter.q ?? "",
    name: filter.name ?? "",
    address: filter.address ?? "",
    tag: filter.tag ?? "",
    agentId: filter.agent ?? "",
    queue: filter.queue ?? "",
    ...(state && { state }),
    ...(startedFrom && { startedFrom }),
    ...(startedBefore && { startedBefore }),
  };
}

/** Ignores the years 0002, 0020 and 0202, through which a date field goes while one types 2026. */
function startOfDay(day: string | undefined, daysLater: number): string | undefined {
  const date = new Date(`${day}T00:00`);
  date.setDate(date.getDate() + daysLater);
  return date.getTime() > 0 && date.getFullYear() < 9999 ? date.toISOString() : undefined;
}
