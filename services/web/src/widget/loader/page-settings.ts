// Checks the settings that a page gives in `frontdesk("set", …)` or as data attributes. A wrong
// value is reported and leaves the setting as it was. Pure.

export interface PageSettings {
  queue?: string | undefined;
  name?: string | undefined;
  language?: string | undefined;
  /** Without a theme or a position, the site's document decides. */
  theme?: "auto" | "light" | "dark" | undefined;
  position?: "left" | "right" | undefined;
  launcher: boolean;
  attributes: Record<string, string>;
}

export const DEFAULT_PAGE_SETTINGS: PageSettings = {
  launcher: true,
  attributes: {},
};

type ReportMistake = (message: string) => void;

const ATTRIBUTE_PREFIX = "attribute";
/** The server's limit for names and values together. It also keeps the request small enough. */
const MAX_ATTRIBUTES_BYTES = 8 * 1024;
const CHOICES: Record<string, readonly unknown[]> = {
  theme: ["auto", "light", "dark"],
  position: ["left", "right"],
  launcher: [true, false],
};
const TEXT_SETTINGS = ["queue", "name", "language"];

export function isPlainObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The settings after `changes`. A value of null restores the default. */
export function changeSettings(
  settings: PageSettings,
  changes: Record<string, unknown>,
  report: ReportMistake,
): PageSettings {
  const changed: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(changes)) {
    const choices = Object.hasOwn(CHOICES, key) ? CHOICES[key] : undefined;
    if (key !== "attributes" && !choices && !TEXT_SETTINGS.includes(key))
      report(`The setting "${key}" does not exist.`);
    else if (value === undefined) continue;
    else if (value === null) changed[key] = DEFAULT_PAGE_SETTINGS[key as keyof PageSettings];
    else if (key === "attributes")
      changed[key] = changeAttributes(settings.attributes, value, report);
    else if (choices ? choices.includes(value) : typeof value === "string") changed[key] = value;
    else report(`The setting "${key}" must be ${choices?.join(" or ") ?? "a string"}.`);
  }
  return { ...settings, ...changed };
}

/** The attributes after `changes`. A value of null or "" removes its attribute. */
export function changeAttributes(
  attributes: Record<string, string>,
  changes: unknown,
  report: ReportMistake,
): Record<string, string> {
  if (!isPlainObject(changes)) {
    report('The setting "attributes" must be an object, such as { plan: "gold" }.');
    return attributes;
  }
  const changed = new Map(Object.entries(attributes));
  for (const [name, value] of Object.entries(changes)) {
    if (value === null || value === undefined || value === "") changed.delete(name);
    else if (["string", "number", "boolean"].includes(typeof value)) changed.set(name, `${value}`);
    else report(`The value of "${name}" must be a string, a number or a boolean.`);
    if (new Blob([...changed].flat()).size <= MAX_ATTRIBUTES_BYTES) continue;
    changed.delete(name);
    report(`The attribute "${name}" is left out: a chat keeps at most 8 KiB of attributes.`);
  }
  return Object.fromEntries(changed);
}

/** The settings among the data attributes of the script tag. Other tools add attributes too. */
export function readTagSettings(dataset: DOMStringMap): Record<string, unknown> {
  const attributes: Record<string, unknown> = {};
  const settings: Record<string, unknown> = { attributes };
  for (const [key, value] of Object.entries(dataset)) {
    const name = key.startsWith(ATTRIBUTE_PREFIX) ? key.slice(ATTRIBUTE_PREFIX.length) : "";
    if (name) attributes[name.charAt(0).toLowerCase() + name.slice(1)] = value;
    // Templates write an empty attribute when they have no value.
    else if (value && (Object.hasOwn(CHOICES, key) || TEXT_SETTINGS.includes(key)))
      settings[key] = key === "launcher" && /^(true|false)$/.test(value) ? value === "true" : value;
  }
  return settings;
}
