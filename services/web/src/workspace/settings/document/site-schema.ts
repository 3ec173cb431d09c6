// The server's JSON Schema of the document. Forms take types, defaults and bounds from it.

import { t } from "../texts";
import type { DocumentPath } from "./document-path";

export interface SettingSchema {
  type?: string;
  default?: unknown;
  minimum?: number;
  maximum?: number;
  enum?: string[];
  oneOf?: { const?: string }[];
  items?: SettingSchema;
  properties?: Record<string, SettingSchema>;
  additionalProperties?: SettingSchema | false;
  propertyNames?: SettingSchema;
  /** The members that each member needs beside it. */
  dependencies?: Record<string, string[]>;
  "x-format"?: string;
  "x-range"?: [string, string];
}

const LOAD_TIMEOUT_MS = 15_000;

let siteSchema: SettingSchema | undefined;

export async function loadSiteSchema(baseUrl: string): Promise<void> {
  if (siteSchema) return;
  const signal = AbortSignal.timeout(LOAD_TIMEOUT_MS);
  const response = await fetch(`${baseUrl}/schemas/site.json`, { signal });
  if (!response.ok) throw new Error(`the schema has the status ${response.status}`);
  siteSchema = await response.json();
}

/** Empty for an unknown place, and until the schema has loaded. */
export function schemaAt(path: DocumentPath): SettingSchema {
  return path.reduce<SettingSchema>(
    (parent, step) =>
      parent.items || parent.properties?.[step] || parent.additionalProperties || {},
    siteSchema ?? {},
  );
}

/** The path without the items of lists, such as `queues.max_wait`. */
export function settingName(path: readonly unknown[]): string {
  return path.filter((step) => typeof step === "string").join(".");
}

/** A member whose name has several meanings has its texts under `parent.member`. */
export function settingTexts(path: readonly unknown[]) {
  const names = settingName(path).split(".");
  const keys = [names.slice(-2).join("."), names.at(-1)];
  const key = keys.find((key) => t.optional(`field.${key}`));
  return { label: t.optional(`field.${key}`) ?? "", help: t.optional(`help.${key}`) };
}
