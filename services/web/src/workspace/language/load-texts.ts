// The texts of the staff's pages. Each folder has a file for each language in `texts/`, and a
// `texts.ts` that loads them. A browser downloads only English and the page's language.

import type { ComponentChild } from "preact";
import { PAGE_LANGUAGE, TEXTS_LANGUAGE } from "./page-language";

/** A text, or one for each plural category of its language. */
export type StaffText = string | ({ other: string } & Partial<Record<Intl.LDMLPluralRule, string>>);

/** A text with plural forms needs `count`. */
type Placeholders<Text, Value> = [Text] extends [string]
  ? [values?: Record<string, Value>]
  : [values: Record<string, Value> & { count: number }];

export interface Translate<Texts> {
  /** The text with its `{placeholders}` filled in. Numbers are written in the page's language. */
  <Key extends keyof Texts>(key: Key, ...values: Placeholders<Texts[Key], string | number>): string;
  /** The same for placeholders that are elements, such as a link within a sentence. */
  parts<Key extends keyof Texts>(
    key: Key,
    ...values: Placeholders<Texts[Key], ComponentChild>
  ): ComponentChild[];
  /** For a key made from a value of the server, which a newer server may extend. */
  optional(key: string, values?: Record<string, string | number>): string | undefined;
}

export function createTranslate<Texts extends Record<string, StaffText>>(
  texts: Texts,
  language: string,
): Translate<Texts> {
  const plurals = new Intl.PluralRules(language);
  const numbers = new Intl.NumberFormat(language);
  const parts = (key: keyof Texts, values: Record<string, ComponentChild> = {}) => {
    const text: StaffText = texts[key] ?? String(key);
    const form =
      typeof text === "string" ? text : (text[plurals.select(Number(values.count))] ?? text.other);
    // Splitting at a group puts the names of the placeholders at the odd positions.
    return form.split(/\{(\w+)\}/).map((piece, index) => {
      if (index % 2 === 0) return piece;
      const value = values[piece] ?? `{${piece}}`;
      return typeof value === "number" ? numbers.format(value) : value;
    });
  };
  const translate = (...request: Parameters<typeof parts>) => parts(...request).join("");
  const optional: Translate<Texts>["optional"] = (key, values) =>
    Object.hasOwn(texts, key) ? translate(key, values) : undefined;
  return Object.assign(translate, { parts, optional }) as Translate<Texts>;
}

/** `translations` is the folder's `import.meta.glob`. A failed download leaves the texts English. */
export async function loadTexts<Texts extends Record<string, StaffText>>(
  english: Texts,
  translations: Record<string, () => Promise<unknown>>,
): Promise<Translate<Texts>> {
  const file = await translations[`./texts/${TEXTS_LANGUAGE}.json`]?.().catch(() => undefined);
  const translated = (file as { default: Texts } | undefined)?.default;
  return createTranslate({ ...english, ...translated }, PAGE_LANGUAGE);
}
