// Lets a member of the staff choose the language of the workspace.

import { LANGUAGE_NAMES, switchLanguage, TEXTS_LANGUAGE } from "../language/page-language";
import { t } from "../texts";

export function LanguageChooser() {
  return (
    <select
      aria-label={t("language")}
      value={TEXTS_LANGUAGE}
      onChange={(event) => switchLanguage(event.currentTarget.value)}
    >
      {Object.entries(LANGUAGE_NAMES).map(([language, name]) => (
        <option key={language} value={language} lang={language}>
          {name}
        </option>
      ))}
    </select>
  );
}
