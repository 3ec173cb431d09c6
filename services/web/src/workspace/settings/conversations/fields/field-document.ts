// The sections `priorities` and `fields` of the document, and changes that keep them valid. Pure.

import type { DocumentField, DocumentPriority } from "../../document/site-document";
import { toUniqueName } from "../queues/queue-edits";

export const FIELD_KINDS = ["text", "number", "date", "choice"] as const;
export type FieldKind = (typeof FIELD_KINDS)[number];

/** The server's limits. */
export const MAX_PRIORITIES = 16;
export const MAX_FIELDS = 32;

/** No two priorities may have the same minutes, so a new one takes the first free half hour. */
export function createPriority(
  title: string,
  others: readonly DocumentPriority[],
): DocumentPriority {
  let minutes = 30;
  while (others.some((other) => other.minutes === minutes)) minutes += 30;
  return { name: toUniqueName(title, "priority", others), title, minutes };
}

export function createField(title: string, others: readonly DocumentField[]): DocumentField {
  return { name: toUniqueName(title, "field", others), title, kind: "text" };
}

/** Only a choice may have choices. */
export function withFieldKind(field: DocumentField, kind: FieldKind): DocumentField {
  const { choices: _choices, renamed_choices: _renamed, ...rest } = field;
  return { ...(kind === "choice" ? field : rest), kind };
}

/** Drops each rename whose new name has left the choices, or whose old name has come back. */
export function withChoices(field: DocumentField, choices: string[] | undefined): DocumentField {
  const { choices: _choices, renamed_choices: renamed = {}, ...rest } = field;
  const kept = Object.entries(renamed).filter(
    ([old, name]) => choices?.includes(name) && !choices.includes(old),
  );
  return {
    ...rest,
    ...(choices && { choices }),
    ...(kept.length > 0 && { renamed_choices: Object.fromEntries(kept) }),
  };
}

/** A name that another choice has already merges the two. */
export function withRenamedChoice(field: DocumentField, old: string, name: string): DocumentField {
  const rename = (choice: string) => (choice === old ? name : choice);
  const earlier = Object.entries(field.renamed_choices ?? {});
  const renamed = [...earlier.map(([first, later]) => [first, rename(later)]), [old, name]];
  const choices = [...new Set(field.choices?.map(rename))];
  return withChoices({ ...field, renamed_choices: Object.fromEntries(renamed) }, choices);
}
