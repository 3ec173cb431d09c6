// The one language of the workspace: for its texts, dates and numbers.

import { decodeString } from "@frontdesk/client/decode";
import { readStoredJson, writeStoredJson } from "../../ui/browser-storage";
import { firstSupportedLanguage } from "../../ui/format";
import { chooseLanguage } from "../../widget/widget-texts";

/** Each language under its own name. */
export const LANGUAGE_NAMES: Record<string, string> = {
  en: "English",
  de: "Deutsch",
  es: "Español",
  fr: "Français",
  zh: "中文",
};

const STORAGE_KEY = "frontdesk.language";

/** The file of texts, and the tag for dates and numbers, which keeps the browser's region. */
export function chooseStaffLanguage(chosen: string | undefined, wanted: readonly string[]) {
  const textsLanguage = chooseLanguage([chosen ?? "", ...wanted], Object.keys(LANGUAGE_NAMES));
  const regionalTags = wanted.filter((tag) => tag.toLowerCase().startsWith(`${textsLanguage}-`));
  return { textsLanguage, language: firstSupportedLanguage(...regionalTags, textsLanguage) };
}

const choice = chooseStaffLanguage(
  readStoredJson("localStorage", STORAGE_KEY, decodeString),
  globalThis.navigator?.languages ?? [],
);

/** A key of `LANGUAGE_NAMES`. */
export const TEXTS_LANGUAGE = choice.textsLanguage;

/** The tag to pass to `Intl`, such as "de-CH". */
export const PAGE_LANGUAGE = choice.language;

const LANGUAGE_DISPLAY_NAMES = new Intl.DisplayNames(PAGE_LANGUAGE, { type: "language" });

/** Remembers the language, and loads this page again. */
export function switchLanguage(language: string): void {
  writeStoredJson("localStorage", STORAGE_KEY, language);
  location.reload();
}

/** "German" for "de". A malformed tag is shown as it is. */
export function languageName(tag = ""): string {
  try {
    return LANGUAGE_DISPLAY_NAMES.of(tag) ?? tag;
  } catch {
    return tag;
  }
}
