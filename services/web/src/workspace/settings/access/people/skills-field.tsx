// Skills with their levels: those that a person has, or those that a queue requires.
// The document knows a skill by a name of `a-z`, and `skill_titles` keeps what people have typed.

import { toUniqueName } from "../../conversations/queues/queue-edits";
import type { DocumentPath } from "../../document/document-path";
import { type SiteDocument, skillTitle } from "../../document/site-document";
import { Card, MapField, SelectField, TextField, useSetting } from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { t } from "./texts";

const NEW_SKILL_LEVEL = 3;
const SKILL_LEVELS = ["1", "2", "3", "4", "5"] as const;

function listSkills({ agents = [], queues = [] }: SiteDocument): string[] {
  const steps = queues.flatMap((queue) => queue.skills ?? []);
  const levels = [...agents.map(({ skills }) => skills), ...steps.map((step) => step.require)];
  return [...new Set(levels.flatMap((level) => Object.keys(level ?? {})))].sort();
}

/** Renames a skill for all people and queues at once. A site without skills never sees it. */
export function SkillTitlesCard() {
  const document = useDocument();
  const skills = listSkills(document.draft);
  if (skills.length === 0) return null;
  return (
    <Card title={common("field.skill_titles")}>
      <div class="setting-row">
        {skills.map((skill) => (
          <TextField
            key={skill}
            label={t("skillTitle", { skill: skillTitle(skill, document.saved) })}
            hideLabel
            placeholder={skill}
            {...document.bind<string>(["skill_titles", skill])}
          />
        ))}
      </div>
    </Card>
  );
}

export function SkillsField({ path }: { path: DocumentPath }) {
  const field = useSetting<Record<string, number>>(path);
  const document = useDocument();
  const describe = (skill: string) => skillTitle(skill, document.draft);
  const findOrAddSkill = (typed: string) => {
    const known = [
      ...listSkills(document.draft),
      ...Object.keys(document.draft.skill_titles ?? {}),
    ];
    const wanted = typed.toLowerCase();
    const same =
      known.find((skill) => describe(skill).toLowerCase() === wanted) ??
      known.find((skill) => skill === wanted.replace(/\s+/g, "-"));
    if (same) return same;

    const skill = toUniqueName(
      typed,
      "skill",
      known.map((name) => ({ name })),
    );
    if (skill !== typed) document.set(["skill_titles", skill], typed);
    return skill;
  };
  return (
    <MapField
      {...field}
      normalize={findOrAddSkill}
      describe={describe}
      firstEntry={NEW_SKILL_LEVEL}
      renderEntry={(skill, level) => (
        <SelectField
          key={skill}
          label={t("skillLevel", { skill: describe(skill) })}
          options={SKILL_LEVELS.map((value) => ({ value, label: t(`level.${value}`) }))}
          value={String(level.value)}
          onChange={(chosen) => level.onChange(Number(chosen))}
        />
      )}
    />
  );
}
