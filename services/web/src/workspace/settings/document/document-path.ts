// Reads and changes a JSON document by path. Changes copy what they touch, so the parts that no
// page knows stay as they are. Pure.

/** Names of members and positions in lists, such as `["queues", 1, "max_wait"]`. */
export type DocumentPath = readonly (string | number)[];

export type JsonObject = Readonly<Record<string, unknown>>;

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function getAtPath(value: unknown, path: DocumentPath): unknown {
  return path.reduce<unknown>(
    (parent, step) =>
      typeof parent === "object" && parent !== null && Object.hasOwn(parent, step)
        ? ((parent as JsonObject)[step] ?? undefined)
        : undefined,
    value,
  );
}

/** Creates missing parents. `undefined` removes the member or the list's item. */
export function setAtPath(parent: unknown, path: DocumentPath, value: unknown): unknown {
  const [step, ...rest] = path;
  if (step === undefined) return value;
  const previous = getAtPath(parent, [step]);
  if (previous === undefined && value === undefined) return parent;
  const child = setAtPath(previous, rest, value);
  if (typeof step === "number") {
    const items = Array.isArray(parent) ? [...parent] : [];
    items.splice(step, 1, ...(child === undefined ? [] : [child]));
    return items;
  }
  const members = { ...(isJsonObject(parent) && parent), [step]: child };
  if (child === undefined) delete members[step];
  return members;
}

/** The path as the server writes it, such as `queues[1].max_wait`. */
export function formatPath(path: DocumentPath): string {
  const steps = path.map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`));
  return steps.join("").replace(/^\./, "");
}

export function parsePath(field: string): DocumentPath {
  return [...field.matchAll(/\[(\d+)\]|[^.[\]]+/g)].map(([name, index]) =>
    index === undefined ? name : Number(index),
  );
}

/** Whether the server's `field` is the path or lies below it. */
export function isFieldWithin(field: string, path: DocumentPath): boolean {
  const prefix = formatPath(path);
  return field.startsWith(prefix) && /^($|[.[])/.test(field.slice(prefix.length));
}

/** The names of the members that any of the objects has. */
export function memberNames(...objects: unknown[]): string[] {
  return [...new Set(objects.filter(isJsonObject).flatMap(Object.keys))];
}

/** The names and values of all members, at any depth. */
export function listNestedMembers(value: unknown): [string, unknown][] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap((member) => [member, ...listNestedMembers(member[1])]);
}

/** Compares as JSON does. The order of members does not matter, and null counts as absent. */
export function isSameJson(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, index) => isSameJson(item, b[index]));
  if (!isJsonObject(a) || !isJsonObject(b)) return false;
  return memberNames(a, b).every((name) => isSameJson(getAtPath(a, [name]), getAtPath(b, [name])));
}
