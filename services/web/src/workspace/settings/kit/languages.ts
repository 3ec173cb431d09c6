// The languages of texts for visitors.

import { languageName, TEXTS_LANGUAGE } from "../../page-language";
import type { SiteDocument } from "../document/site-document";

/** The languages that the widget speaks. */
export const VISITOR_LANGUAGES = ["en", "de", "es", "fr", "it", "nl", "pt", "ar", "ja", "zh"];

export function siteLanguages({ languages }: SiteDocument): string[] {
  return languages ?? [TEXTS_LANGUAGE];
}

/** All further codes of two letters that the browser can name, without obsolete ones. */
export function listOtherLanguages(): string[] {
  const letters = [..."abcdefghijklmnopqrstuvwxyz"];
  return letters
    .flatMap((first) => letters.map((second) => first + second))
    .filter((code) => languageName(code) !== code && Intl.getCanonicalLocales(code)[0] === code)
    .filter((code) => !VISITOR_LANGUAGES.includes(code));
}
