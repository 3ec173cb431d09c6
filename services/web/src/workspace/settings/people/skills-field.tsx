// Skills with their levels: those that a person has, or those that a queue requires.

import type { DocumentPath } from "../document/document-path";
import { MapField, SelectField, useSetting } from "../kit";
import { t } from "./texts";

const NEW_SKILL_LEVEL = 3;
const SKILL_LEVELS = ["1", "2", "3", "4", "5"] as const;

export function SkillsField({ path }: { path: DocumentPath }) {
  const field = useSetting<Record<string, number>>(path);
  const isValid = Object.keys(field.value ?? {}).every((name) => /^[a-z0-9-]{1,64}$/.test(name));
  return (
    <MapField
      {...field}
      problem={isValid ? undefined : t("skillName")}
      normalize={(text) => text.toLowerCase().replace(/\s+/g, "-")}
      firstEntry={NEW_SKILL_LEVEL}
      renderEntry={(skill, level) => (
        <SelectField
          key={skill}
          label={t("skillLevel", { skill })}
          options={SKILL_LEVELS.map((value) => ({ value, label: t(`level.${value}`) }))}
          value={String(level.value)}
          onChange={(chosen) => level.onChange(Number(chosen))}
        />
      )}
    />
  );
}
