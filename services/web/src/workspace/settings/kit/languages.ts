// The languages of texts for visitors.

import { PAGE_LANGUAGE } from "../../page-language";

/** The languages that the widget speaks. */
export const VISITOR_LANGUAGES = ["en", "de", "es", "fr", "it", "nl", "pt", "ar", "ja", "zh"];

const names = new Intl.DisplayNames(PAGE_LANGUAGE, { type: "language" });

export function languageName(tag: string): string {
  try {
    return names.of(tag) ?? tag;
  } catch {
    return tag;
  }
}
