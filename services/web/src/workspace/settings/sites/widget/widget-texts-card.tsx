// The widget's texts that a site may replace, one language at a time.

import { useEffect, useState } from "preact/hooks";
import { AppFiles } from "../../../../widget/loader/app-files";
import english from "../../../../widget/texts/en.json";
import { languageName } from "../../../language/page-language";
import { VISITOR_LANGUAGES } from "../../../language/visitor-languages";
import { useStaffStore } from "../../../store/use-workspace";
import { schemaAt } from "../../document/site-schema";
import { Card, LocalizedTextField, SelectField } from "../../kit";
import { siteLanguages } from "../../kit/languages";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { t } from "./texts";

const FIRST_TEXTS = ["greetingTitle", "greetingText", "yourMessage", "startChat"];
const MAX_TEXT_LENGTH = 300;

/** The widget's own texts. They are English until the translation has loaded. */
function useBuiltInTexts(language: string): Record<string, unknown> {
  const { baseUrl } = useStaffStore().session;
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
  const document = useDocument();
  const builtIn = useBuiltInTexts(language);
  const written = document.draft.widget?.texts ?? {};
  const keys = schemaAt(["widget", "texts", language]).propertyNames?.enum ?? [];
  const options = [
    ...new Set([...siteLanguages(document.draft), ...VISITOR_LANGUAGES, ...Object.keys(written)]),
  ].map((value) => ({
    value,
    label: languageName(value) + (value in written ? " ✓" : ""),
  }));
  const setText = (key: string, text: string | undefined) => {
    const path = ["widget", "texts", language];
    document.set([...path, key], text);
    if (Object.keys(document.get<object>(path) ?? {}).length === 0) document.set(path, undefined);
  };
  const translationsOf = (key: string) =>
    Object.entries(written).flatMap(([tag, texts]) => (texts[key] ? [[tag, texts[key]]] : []));
  const field = (key: string) => (
    <LocalizedTextField
      key={key}
      label={common.optional(`field.${key}`) ?? key}
      path={["widget", "texts", language, key]}
      sharedLanguage={[language, setLanguage]}
      placeholder={`${builtIn[key]}`}
      multiline={key === "greetingText"}
      maxLength={MAX_TEXT_LENGTH}
      value={Object.fromEntries(translationsOf(key))}
      onChange={(texts) => setText(key, texts?.[language])}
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
        <div class="stack">{keys.filter((key) => !FIRST_TEXTS.includes(key)).map(field)}</div>
      </details>
    </Card>
  );
}
