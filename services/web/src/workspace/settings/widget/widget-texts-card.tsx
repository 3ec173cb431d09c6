// The widget's texts that a site may replace, one language at a time.

import { useEffect, useState } from "preact/hooks";
import { AppFiles } from "../../../widget/loader/app-files";
import english from "../../../widget/texts/en.json";
import { useAdmin } from "../admin-store";
import { Card, SelectField, TextField } from "../kit";
import { languageName, VISITOR_LANGUAGES } from "../kit/languages";
import { t as common } from "../texts";
import { t } from "./texts";

const FIRST_TEXTS = ["greetingTitle", "greetingText", "yourMessage", "startChat"] as const;
const FURTHER_TEXTS = [
  "greetingByName",
  "openChat",
  "chatTitle",
  "waitingTitle",
  "contactTitle",
  "contactNobodyOnline",
  "contactOutOfHours",
  "ratingTitle",
  "ratingThanks",
] as const;
const MAX_TEXT_LENGTH = 300;

type TextKey = (typeof FIRST_TEXTS | typeof FURTHER_TEXTS)[number];

/** The widget's own texts. They are English until the translation has loaded. */
function useBuiltInTexts(language: string): Record<TextKey, string> {
  const { baseUrl } = useAdmin();
  const [translations, setTranslations] = useState<Record<string, object>>({});
  useEffect(() => {
    if (!VISITOR_LANGUAGES.includes(language)) return;
    new AppFiles(baseUrl).loadTexts(language).then(
      (texts) => setTranslations((known) => ({ ...known, [language]: texts })),
      () => undefined,
    );
  }, [baseUrl, language]);
  return { ...english, ...translations[language] };
}

export function WidgetTextsCard(props: { language: string; setLanguage(tag: string): void }) {
  const { language, setLanguage } = props;
  const { document } = useAdmin();
  const builtIn = useBuiltInTexts(language);
  const written = document.draft.widget?.texts ?? {};
  const options = [...new Set([...VISITOR_LANGUAGES, ...Object.keys(written)])].map((value) => ({
    value,
    label: languageName(value) + (value in written ? " ✓" : ""),
  }));
  const setText = (key: TextKey, text: string | undefined) => {
    const path = ["widget", "texts", language];
    document.set([...path, key], text);
    if (Object.keys(document.get<object>(path) ?? {}).length === 0) document.set(path, undefined);
  };
  const field = (key: TextKey) => (
    <TextField
      key={key}
      label={common(`field.${key}`)}
      placeholder={builtIn[key]}
      multiline={key === "greetingText"}
      maxLength={MAX_TEXT_LENGTH}
      {...document.bind<string>(["widget", "texts", language, key])}
      onChange={(text) => setText(key, text)}
    />
  );
  return (
    <Card title={common("field.texts")} description={t("textsHelp")}>
      <SelectField
        label={t("visitorLanguage")}
        options={options}
        value={language}
        onChange={(tag) => setLanguage(tag ?? language)}
      />
      {FIRST_TEXTS.map(field)}
      <details class="more-settings">
        <summary>{t("moreTexts")}</summary>
        <div class="stack">{FURTHER_TEXTS.map(field)}</div>
      </details>
    </Card>
  );
}
