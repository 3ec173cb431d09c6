// One text for visitors in several languages. It shows one language at a time.

import { useState } from "preact/hooks";
import { TEXTS_LANGUAGE } from "../../page-language";
import { t } from "../texts";
import { Field, type FieldProps } from "./field";
import { languageName, VISITOR_LANGUAGES } from "./languages";

interface LocalizedTextFieldProps extends FieldProps<Record<string, string>> {
  multiline?: boolean;
  placeholder?: string;
  maxLength?: number;
}

export function LocalizedTextField(props: LocalizedTextFieldProps) {
  const { value: texts = {}, onChange, placeholder, maxLength } = props;
  const written = Object.keys(texts);
  const [chosen, setChosen] = useState<string>();
  const language = chosen ?? (TEXTS_LANGUAGE in texts ? undefined : written[0]) ?? TEXTS_LANGUAGE;
  const onInput = (event: { currentTarget: { value: string } }) => {
    const entries = Object.entries({ ...texts, [language]: event.currentTarget.value });
    const filled = entries.filter(([, text]) => text !== "");
    setChosen(language);
    onChange(filled.length > 0 ? Object.fromEntries(filled) : undefined);
  };
  const text = { value: texts[language] ?? "", lang: language, onInput, placeholder, maxLength };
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
          <div class="localized-languages">
            <select
              aria-label={t("languageOf", { label: props.label })}
              value={language}
              onChange={(event) => setChosen(event.currentTarget.value)}
            >
              {[...new Set([...written, ...VISITOR_LANGUAGES, language])].map((tag) => (
                <option key={tag} value={tag}>
                  {languageName(tag)}
                  {tag in texts && " ✓"}
                </option>
              ))}
            </select>
            {others.length > 0 && (
              <span>{t("alsoWrittenIn", { languages: others.map(languageName).join(", ") })}</span>
            )}
          </div>
        </div>
      )}
    </Field>
  );
}
