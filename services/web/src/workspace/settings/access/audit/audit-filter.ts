// The filter of the audit log. It lives in the page's address, so a reload and a link keep it. Pure.

import type { ListAuditEntriesRequest } from "@frontdesk/client/api";

export interface AuditFilter {
  /** An account's email address. */
  person?: string;
  action?: string;
  /** Both days are included, and are those of the browser's time zone. */
  from?: string;
  to?: string;
}

export function readAuditFilter(query: URLSearchParams): AuditFilter {
  const read = (name: keyof AuditFilter) => query.get(name) ?? undefined;
  return { person: read("person"), action: read("action"), from: read("from"), to: read("to") };
}

export function toAuditRequest({ person, action, from, to }: AuditFilter): ListAuditEntriesRequest {
  return {
    actor: person,
    action,
    from: startOfDay(from, 0),
    to: startOfDay(to, 1),
    withNames: true,
  };
}

function startOfDay(day: string | undefined, daysLater: number): string | undefined {
  // A date field reports the years 2, 20 and 202 while somebody types 2026.
  if (!day || !/^2\d{3}-\d\d-\d\d$/.test(day)) return undefined;
  const start = new Date(`${day}T00:00`);
  start.setDate(start.getDate() + daysLater);
  return Number.isNaN(start.getTime()) ? undefined : start.toISOString();
}
