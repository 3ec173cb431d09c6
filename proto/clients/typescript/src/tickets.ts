// Reads a conversation's priority and fields with the site's definitions from `Welcome`. Pure.

import type { FieldDefinition, NamedPriority } from "./generated/schema.js";

/** How long a chat is snoozed. A message of the visitor always wakes it. */
export interface SnoozeOptions {
  /** When it returns to its queue, within 365 days. */
  until?: Date;
  /** `reply` makes it the customer's turn. Default: `time` with `until`, otherwise `reply`. */
  wakesOn?: "time" | "reply";
}

/**
 * The priority that a conversation with these minutes has reached, seen from 0. Rules can add any
 * number of minutes, so it need not be that of a priority. `priorities` has the highest first.
 */
export function findPriority(
  priorities: readonly NamedPriority[] = [],
  extraPriorityMinutes = 0,
): NamedPriority | undefined {
  return extraPriorityMinutes < 0
    ? priorities.findLast(({ minutes }) => minutes >= extraPriorityMinutes && minutes <= 0)
    : priorities.find(({ minutes }) => minutes <= extraPriorityMinutes && minutes >= 0);
}

/** The required fields without a value. A person of the staff can resolve a chat only without any. */
export function findMissingFields(
  fields: readonly FieldDefinition[] = [],
  values: Readonly<Record<string, string>> = {},
): FieldDefinition[] {
  return fields.filter(
    ({ name, required }) => required && !(Object.hasOwn(values, name) && values[name]),
  );
}
