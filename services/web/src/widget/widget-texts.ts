// The widget's texts by language. To add a language, add a file to `texts/`.

import type en from "./texts/en.json";

/** A text for each plural category of its language. */
type PluralText = Partial<Record<Intl.LDMLPluralRule, string>> & { other: string };

export type WidgetTexts = {
  [Key in keyof typeof en]: (typeof en)[Key] extends string ? string : PluralText;
};

/** Parts of a language tag that are compared. Our languages do not differ in later parts. */
const MAX_TAG_PARTS = 8;

/** The best available language for the wanted ones, in their order; otherwise "en". */
export function chooseLanguage(wanted: readonly string[], available: readonly string[]): string {
  for (const tag of wanted) {
    const parts = tag.toLowerCase().split("-", MAX_TAG_PARTS);
    for (let length = parts.length; length > 0; length -= 1) {
      const candidate = parts.slice(0, length).join("-");
      if (available.includes(candidate)) return candidate;
    }
  }
  return "en";
}

/** The best of a site's texts by language tag; otherwise the English one, or else the first. */
export function chooseTranslation(
  translations: Record<string, string>,
  wanted: readonly string[],
): string | undefined {
  const tags = Object.keys(translations).map((tag) => tag.toLowerCase());
  return Object.values(translations)[Math.max(0, tags.indexOf(chooseLanguage(wanted, tags)))];
}

/** Replaces the `{placeholders}` in a text. */
export function fillPlaceholders(text: string, values: Record<string, string | number>): string {
  return text.replace(/\{(\w+)\}/g, (whole, name: string) => String(values[name] ?? whole));
}

/** The text in the plural form for `count`, with `{count}` filled in. */
export function fillCount(text: PluralText, count: number, language: string): string {
  const form = text[new Intl.PluralRules(language).select(count)] ?? text.other;
  return fillPlaceholders(form, { count: count.toLocaleString(language) });
}
