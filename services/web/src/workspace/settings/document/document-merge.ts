// Merges two edits of one document: by member, and in lists by the names of the items. Pure.

import { type NamedPath, namedItems, sharedOrder } from "./document-changes";
import { getAtPath, isJsonObject, isSameJson, memberNames } from "./document-path";

/** Both people changed this place in different ways. `undefined` means removed. */
export interface MergeConflict {
  path: NamedPath;
  mine: unknown;
  theirs: unknown;
}

export type MergeSide = "mine" | "theirs";

type ChooseSide = (conflict: MergeConflict) => MergeSide;

interface Versions<Value> {
  base: Value;
  mine: Value;
  theirs: Value;
}

/** `chooseSide` decides each conflict. */
export function mergeDocuments<Document>(
  versions: Versions<Document>,
  chooseSide: ChooseSide = () => "mine",
): { merged: Document; conflicts: MergeConflict[] } {
  const conflicts: MergeConflict[] = [];
  const merged = mergeValues(versions, [], (conflict) => {
    conflicts.push(conflict);
    return chooseSide(conflict);
  });
  return { merged: merged as Document, conflicts };
}

function mapVersions<From, To>(versions: Versions<From>, convert: (value: From) => To) {
  const { base, mine, theirs } = versions;
  return { base: convert(base), mine: convert(mine), theirs: convert(theirs) };
}

function mergeValues(versions: Versions<unknown>, path: NamedPath, choose: ChooseSide): unknown {
  const { base, mine, theirs } = versions;
  if (isSameJson(mine, base) || isSameJson(mine, theirs)) return theirs;
  if (isSameJson(theirs, base)) return mine;
  // The server leaves out a section whose last setting is gone. An absent item was removed.
  const absent = typeof path.at(-1) === "object" ? undefined : {};
  if (isJsonObject(mine ?? absent) && isJsonObject(theirs ?? absent) && isJsonObject(base ?? {})) {
    const members = memberNames(theirs, mine).map((name) => {
      const values = mapVersions(versions, (parent) => getAtPath(parent, [name]));
      return [name, mergeValues(values, [...path, name], choose)] as const;
    });
    return Object.fromEntries(members.filter(([, value]) => value !== undefined));
  }
  // The server leaves out a list whose last item is gone, so an absent list counts as empty.
  const lists = mapVersions(versions, (list) => namedItems(list));
  if (lists.base && lists.mine && lists.theirs)
    return mergeLists({ base: lists.base, mine: lists.mine, theirs: lists.theirs }, path, choose);
  return versions[choose({ path, mine, theirs })];
}

function mergeLists(lists: Versions<Map<string, unknown>>, path: NamedPath, choose: ChooseSide) {
  const leader = chooseOrder(lists, path, choose);
  const names = [...lists[leader].keys()];
  // An item that only the other list has follows the item that it follows there.
  let position = 0;
  for (const name of lists[leader === "mine" ? "theirs" : "mine"].keys()) {
    if (!names.includes(name)) names.splice(position, 0, name);
    position = names.indexOf(name) + 1;
  }
  const items = names.map((item) => {
    const values = mapVersions(lists, (list) => list.get(item));
    return mergeValues(values, [...path, { item }], choose);
  });
  return items.filter((item) => item !== undefined);
}

/** The side whose order the merged list has. The order of rules decides which one applies. */
function chooseOrder(
  lists: Versions<Map<string, unknown>>,
  path: NamedPath,
  choose: ChooseSide,
): MergeSide {
  const { base, mine, theirs } = mapVersions(lists, (list) =>
    sharedOrder(list, lists.base, lists.mine, lists.theirs),
  );
  if (isSameJson(mine, base) || isSameJson(mine, theirs)) return "theirs";
  if (isSameJson(theirs, base)) return "mine";
  return choose({ path: [...path, { order: true }], mine, theirs });
}
