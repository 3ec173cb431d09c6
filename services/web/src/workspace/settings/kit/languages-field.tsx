// Chooses languages: the widget's with one click, and any other from a list.

import { PlusIcon } from "lucide-preact";
import { useMemo, useState } from "preact/hooks";
import { Picker } from "../../kit";
import { languageName } from "../../language/page-language";
import { listOtherLanguages, VISITOR_LANGUAGES } from "../../language/visitor-languages";
import { t } from "../texts";
import { CheckboxGroup } from "./choice-fields";
import type { FieldProps } from "./field";

const toOption = (value: string) => ({ value, label: languageName(value) });

export function LanguagesField(props: FieldProps<string[]>) {
  const { value: chosen = [], onChange } = props;
  // An unchecked language stays, so that the focus is not lost.
  const [shown] = useState(() => new Set(VISITOR_LANGUAGES));
  for (const language of chosen) shown.add(language);
  const others = useMemo(() => listOtherLanguages().map(toOption), []);
  const add = (language: string) => onChange([...new Set([...chosen, language])]);
  return (
    <CheckboxGroup {...props} options={[...shown].map(toOption)}>
      <Picker class="ghost" label={t("otherLanguage")} options={others} onPick={add}>
        <PlusIcon /> {t("otherLanguage")}
      </Picker>
    </CheckboxGroup>
  );
}
