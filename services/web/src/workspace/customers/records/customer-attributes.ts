// Converts a customer's typed attributes to the text of their fields, and back. Pure.

import type { CustomerAttribute } from "@frontdesk/client/api";

export const ATTRIBUTE_KINDS = ["text", "number", "flag", "time"] as const;
export type AttributeKind = (typeof ATTRIBUTE_KINDS)[number];

export function getAttributeKind(attribute: CustomerAttribute): AttributeKind {
  return ATTRIBUTE_KINDS.find((kind) => attribute[kind] !== undefined) ?? "text";
}

/** A time is written in the browser's time zone, as its field expects. */
export function formatAttribute({ text, number, flag, time }: CustomerAttribute): string {
  if (!time) return `${text ?? number ?? flag ?? ""}`;
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toJSON()?.slice(0, 16) ?? "";
}

/** An empty text gives no value, which removes the attribute. */
export function parseAttribute(kind: AttributeKind, text: string): CustomerAttribute {
  if (text === "") return {};
  if (kind === "number") return { number: Number(text) };
  if (kind === "flag") return { flag: text === "true" };
  return kind === "time" ? { time: new Date(text).toJSON() ?? text } : { text };
}
