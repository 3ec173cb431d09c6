// Chooses the widget's language. The loader contains only the launcher's texts.

import { firstSupportedLanguage } from "../../ui/format";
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

/** The file of texts, and the tag for dates and numbers: the first wanted one with a region. */
export function choosePageLanguage(setting: string | undefined) {
  const wanted = [setting ?? "", document.documentElement.lang, ...navigator.languages].map((tag) =>
    tag.replaceAll("_", "-"),
  );
  const textsLanguage = chooseLanguage(wanted, AVAILABLE_LANGUAGES);
  const regionalTags = wanted.filter((tag) => tag.toLowerCase().startsWith(`${textsLanguage}-`));
  return { textsLanguage, language: firstSupportedLanguage(...regionalTags, textsLanguage) };
}
