// The conditions and the order of a list. A view has its own, and the page's address overrides them
// one by one, with the names and values of ListConversations.

import type { ListConversationsRequest } from "@frontdesk/client/api";

const NAMES = [
  "state",
  "phases",
  "outcome",
  "assignee",
  "mentioned",
  "follower",
  "queue",
  "channel",
  "priority",
  "sla",
  "needsAttention",
  "tags",
  "ratings",
  "customerId",
  "companyId",
  "startedFrom",
  "startedBefore",
  "order",
] as const;
const REPEATED_NAMES: readonly ConditionName[] = ["phases", "tags", "ratings"];
/** In an address, it removes a condition of the view. */
const ANY_VALUE = "*";

export type ConditionName = (typeof NAMES)[number];
export type Condition = readonly [name: ConditionName, value: string];
export type ListQuery = Pick<ListConversationsRequest, ConditionName>;

const valuesOf = (query: ListQuery, name: ConditionName) => [query[name] || []].flat().map(String);

export function applyAddress(view: ListQuery, address: URLSearchParams): ListQuery {
  const entries = NAMES.flatMap((name) => {
    const given = address.has(name) ? address.getAll(name) : valuesOf(view, name);
    const values = given.filter((value) => value !== ANY_VALUE && isReadable(name, value));
    return values.length > 0 ? [[name, parseValues(name, values)]] : [];
  });
  const query: ListQuery = Object.fromEntries(entries);
  if (!canBeSorted(query)) delete query.order;
  return query;
}

const isTime = (name: ConditionName) => name === "startedFrom" || name === "startedBefore";

/** The server ends a connection whose frame it cannot parse. */
function isReadable(name: ConditionName, value: string): boolean {
  if (name === "ratings") return /^\d$/.test(value);
  if (isTime(name)) return /^[12]/.test(new Date(value).toJSON() ?? "");
  return value !== "";
}

function parseValues(name: ConditionName, values: string[]): unknown {
  if (name === "ratings") return values.map(Number);
  if (isTime(name)) return new Date(values[0] ?? "").toJSON();
  if (name === "needsAttention") return values[0] === "true";
  return REPEATED_NAMES.includes(name) ? values : values[0];
}

/** The server lists resolved conversations only by their start. */
export function canBeSorted({ state, phases, outcome }: ListQuery): boolean {
  if (outcome) return false;
  return state !== "LISTED_STATE_RESOLVED" && !phases?.includes("CONVERSATION_PHASE_RESOLVED");
}

export function mayListResolved(query: ListQuery): boolean {
  const { state, phases, order = "LIST_ORDER_UNSPECIFIED" } = query;
  return !canBeSorted(query) || (!state && !phases?.length && order === "LIST_ORDER_UNSPECIFIED");
}

/** Without the order. */
export function listConditions(query: ListQuery): Condition[] {
  return NAMES.flatMap((name) =>
    name === "order" ? [] : valuesOf(query, name).map((value): Condition => [name, value]),
  );
}

/** The address with the condition added, or removed if the list has it. */
export function toggleCondition(
  view: ListQuery,
  address: URLSearchParams,
  [name, value]: Condition,
): URLSearchParams {
  const present = valuesOf(applyAddress(view, address), name);
  const values = REPEATED_NAMES.includes(name) ? present.filter((other) => other !== value) : [];
  if (!present.includes(value)) values.push(value);
  const changed = new URLSearchParams(address);
  changed.delete(name);
  if (values.join() === valuesOf(view, name).join()) return changed;
  for (const kept of values.length > 0 ? values : [ANY_VALUE]) changed.append(name, kept);
  return changed;
}
