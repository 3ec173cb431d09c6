// Lists the differences between two documents, field by field. Pure.

import { getAtPath, isJsonObject, isSameJson, memberNames } from "./document-path";

/** A member's name, a list's item by its name, or the order of a list's items. */
export type NamedStep = string | { item: string } | { order: true };

/** A path that stays valid when items of a list move. */
export type NamedPath = readonly NamedStep[];

export interface DocumentChange {
  path: NamedPath;
  before: unknown;
  after: unknown;
}

/** Accounts may share a name, so their address identifies them. */
export function itemName(item: unknown): string | undefined {
  const name = getAtPath(item, ["email"]) ?? getAtPath(item, ["name"]);
  return typeof name === "string" ? name : undefined;
}

/** The items by name, if each has a name of its own. An absent list has no items. */
export function namedItems(list: unknown = []): Map<string, unknown> | undefined {
  if (!Array.isArray(list)) return undefined;
  const items = new Map<string, unknown>();
  for (const item of list) {
    const name = itemName(item);
    if (name === undefined || items.has(name)) return undefined;
    items.set(name, item);
  }
  return items;
}

/** The names in `list` that all the other lists have too, in the order of `list`. */
export function sharedOrder(list: Map<string, unknown>, ...others: Map<string, unknown>[]) {
  return [...list.keys()].filter((name) => others.every((other) => other.has(name)));
}

export function listChanges(
  before: unknown,
  after: unknown,
  path: NamedPath = [],
): DocumentChange[] {
  if (isSameJson(before, after)) return [];
  const isItem = typeof path.at(-1) === "object";
  if (isItem && (before === undefined || after === undefined)) return [{ path, before, after }];
  if (isJsonObject(before ?? {}) && isJsonObject(after ?? {}))
    return memberNames(before, after).flatMap((name) =>
      listChanges(getAtPath(before, [name]), getAtPath(after, [name]), [...path, name]),
    );
  const itemsBefore = namedItems(before);
  const itemsAfter = namedItems(after);
  // An empty list can differ from an absent one: a holiday without shifts is closed.
  if (!itemsBefore || !itemsAfter || itemsBefore.size + itemsAfter.size === 0)
    return [{ path, before, after }];
  const names = new Set([...itemsBefore.keys(), ...itemsAfter.keys()]);
  return [
    ...[...names].flatMap((item) =>
      listChanges(itemsBefore.get(item), itemsAfter.get(item), [...path, { item }]),
    ),
    ...listChanges(sharedOrder(itemsBefore, itemsAfter), sharedOrder(itemsAfter, itemsBefore), [
      ...path,
      { order: true },
    ]),
  ];
}
