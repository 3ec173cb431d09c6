// Chooses the widget's language. The loader contains only the launcher's texts.

import { firstSupportedLanguage } from "../../ui/format";
import type { WidgetDocument } from "../widget-document";
import { chooseLanguage } from "../widget-texts";

const openLabels = import.meta.glob<string>("../texts/*.json", { eager: true, import: "openChat" });
const loadErrors = import.meta.glob<string>("../texts/*.json", {
  eager: true,
  import: "loadFailed",
});

const AVAILABLE_LANGUAGES = Object.keys(openLabels).map((path) =>
  path.slice("../texts/".length, -".json".length),
);

export function launcherTexts(textsLanguage: string) {
  const path = `../texts/${textsLanguage}.json`;
  return { openChat: openLabels[path] ?? "", loadFailed: loadErrors[path] ?? "" };
}

/** The language tags of the page and the browser, the most wanted one first. */
export function listWantedLanguages(setting: string | undefined): string[] {
  const tags = [setting ?? "", document.documentElement.lang, ...navigator.languages];
  return tags.map((tag) => tag.replaceAll("_", "-"));
}

/** The site's own texts. A site may have some in a language for which the widget has none. */
export function chooseSiteTexts(wanted: string[], { texts = {} }: WidgetDocument) {
  return texts[chooseLanguage(wanted, [...AVAILABLE_LANGUAGES, ...Object.keys(texts)])];
}

/** The file of texts, and the tag for dates and numbers: the first wanted one with a region. */
export function choosePageLanguage(wanted: string[]) {
  const textsLanguage = chooseLanguage(wanted, AVAILABLE_LANGUAGES);
  const regionalTags = wanted.filter((tag) => tag.toLowerCase().startsWith(`${textsLanguage}-`));
  return { textsLanguage, language: firstSupportedLanguage(...regionalTags, textsLanguage) };
}
