// The languages in which the staff can write texts for visitors.

import { languageName } from "./page-language";

/** The languages that the widget speaks. */
export const VISITOR_LANGUAGES = ["en", "de", "es", "fr", "it", "nl", "pt", "ar", "ja", "zh"];

/** All further codes of two letters that the browser can name, without obsolete ones. */
export function listOtherLanguages(): string[] {
  const letters = [..."abcdefghijklmnopqrstuvwxyz"];
  return letters
    .flatMap((first) => letters.map((second) => first + second))
    .filter((code) => languageName(code) !== code && Intl.getCanonicalLocales(code)[0] === code)
    .filter((code) => !VISITOR_LANGUAGES.includes(code));
}
