// One text for customers in several languages. It shows one language at a time.

import { useRef, useState } from "preact/hooks";
import { Button, Notice, renderOptions } from "../../kit";
import { languageName, TEXTS_LANGUAGE } from "../../language/page-language";
import { VISITOR_LANGUAGES } from "../../language/visitor-languages";
import { isSameJson } from "../document/document-path";
import type { DocumentLocalizedText as Texts } from "../document/site-document";
import {
  findOutdatedMarks,
  listOutdatedLanguages,
  translationChecksum,
} from "../document/translations";
import { useDocument } from "../settings-store";
import { t } from "../texts";
import { Field, type FieldProps } from "./field";
import { siteLanguages } from "./languages";

interface LocalizedTextFieldProps extends FieldProps<Texts> {
  multiline?: boolean;
  placeholder?: string;
  maxLength?: number;
  /** For a form that chooses the language of all its fields at once. */
  sharedLanguage?: [string, (language: string) => void];
}

/** Changes the texts, and marks the translations that the change leaves behind. */
function useTranslations({ value: texts = {}, onChange }: FieldProps<Texts>) {
  const document = useDocument();
  const outdated = Object.values(findOutdatedMarks(texts, document.draft.outdated_translations));
  // An edit lasts until it is saved or the texts change elsewhere, so undoing it lifts its marks.
  const newEdit = { texts, outdated, latest: texts, version: document.version };
  const edit = useRef(newEdit);
  if (edit.current.version !== document.version || !isSameJson(edit.current.latest, texts))
    edit.current = newEdit;
  const setMarks = (all: Texts, languages: string[]) => {
    for (const [tag, text] of Object.entries(all)) {
      const path = ["outdated_translations", translationChecksum(tag, text)];
      document.set(path, languages.includes(tag) ? tag : undefined);
    }
  };
  const write = (language: string, text: string) => {
    const filled = Object.entries({ ...texts, [language]: text }).filter(([, one]) => one !== "");
    const latest = Object.fromEntries(filled);
    edit.current.latest = latest;
    onChange(filled.length > 0 ? latest : undefined);
    setMarks(latest, listOutdatedLanguages(edit.current, latest));
  };
  const confirm = () => {
    edit.current = { ...newEdit, outdated: [] };
    setMarks(texts, []);
  };
  return { texts, outdated, write, confirm };
}

export function LocalizedTextField(props: LocalizedTextFieldProps) {
  const { placeholder, maxLength, sharedLanguage } = props;
  const { texts, outdated, write, confirm } = useTranslations(props);
  const ofSite = siteLanguages(useDocument().draft);
  const written = Object.keys(texts);
  const first = [TEXTS_LANGUAGE, ...ofSite, ...written].find((tag) => tag in texts) ?? ofSite[0];
  const ownLanguage = useState<string>();
  const [language = first ?? TEXTS_LANGUAGE, setLanguage] = sharedLanguage ?? ownLanguage;
  const onInput = (event: { currentTarget: { value: string } }) => {
    setLanguage(language);
    write(language, event.currentTarget.value);
  };
  const text = { value: texts[language] ?? "", lang: language, onInput, placeholder, maxLength };
  const offered = new Set([...ofSite, ...written, ...VISITOR_LANGUAGES, language]);
  const mark = (tag: string) => (tag in texts && !outdated.includes(tag) ? " ✓" : "");
  const others = written.filter((other) => other !== language);
  return (
    <Field {...props}>
      {(control) => (
        <div class="localized-input">
          {props.multiline ? (
            <textarea rows={3} dir="auto" {...control} {...text} />
          ) : (
            <input dir="auto" {...control} {...text} />
          )}
          {!sharedLanguage && (
            <div class="localized-languages cluster">
              <select
                aria-label={t("languageOf", { label: props.label })}
                value={language}
                onChange={(event) => setLanguage(event.currentTarget.value)}
              >
                {renderOptions([...offered].map((tag) => [tag, languageName(tag) + mark(tag)]))}
              </select>
              {others.length > 0 && (
                <span>
                  {t("alsoWrittenIn", { languages: others.map(languageName).join(", ") })}
                </span>
              )}
            </div>
          )}
          {outdated.length > 0 && <OutdatedNotice {...{ outdated, setLanguage, confirm }} />}
        </div>
      )}
    </Field>
  );
}

function OutdatedNotice(props: {
  outdated: string[];
  setLanguage(tag: string): void;
  confirm(): void;
}) {
  const action = (
    <Button class="secondary small" onClick={props.confirm}>
      {t("stillCorrect")}
    </Button>
  );
  return (
    <Notice tone="warning" action={action}>
      <span class="cluster">
        {t("outOfDate")}
        {props.outdated.map((tag) => (
          <Button key={tag} class="link-button" onClick={() => props.setLanguage(tag)}>
            {languageName(tag)}
          </Button>
        ))}
      </span>
    </Notice>
  );
}
