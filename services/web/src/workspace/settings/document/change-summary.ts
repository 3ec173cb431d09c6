// Sums up the differences between two documents as people think of them. Pure.

import { type DocumentChange, listChanges } from "./document-changes";
import { getAtPath, isSameJson, listNestedMembers } from "./document-path";
import type { SiteDocument } from "./site-document";

export interface SummedChange extends DocumentChange {
  /** The questions and emails that were added for a new rule, as a template does it. */
  parts: DocumentChange[];
}

/** The action that uses an added question or email. */
function usingAction({ path, before }: DocumentChange): unknown {
  if (before !== undefined) return undefined;
  if (path[0] === "questions" && path.length === 2) return ["ask", getAtPath(path[1], ["item"])];
  return path[0] === "email" && path[1] === "templates" ? ["email", path[2]] : undefined;
}

/** Checksums mean nothing to people, so all marks make one change between lists of languages. */
function listReadableChanges(before: SiteDocument, after: SiteDocument): DocumentChange[] {
  const all = listChanges(before, after);
  const marks = all.filter(({ path }) => path[0] === "outdated_translations");
  if (marks.length === 0) return all;
  const languages = (side: "before" | "after") => [
    ...new Set(marks.flatMap((mark) => mark[side] ?? [])),
  ];
  return [
    ...all.filter((change) => !marks.includes(change)),
    { path: ["outdated_translations"], before: languages("before"), after: languages("after") },
  ];
}

export function summarizeChanges(before: SiteDocument, after: SiteDocument): SummedChange[] {
  const changes = listReadableChanges(before, after);
  const remaining = new Set(changes.map((change): SummedChange => ({ ...change, parts: [] })));
  const takeParts = (owner: DocumentChange): DocumentChange[] => {
    const members = listNestedMembers(owner.after);
    const parts = [...remaining].filter((part) =>
      members.some((member) => isSameJson(member, usingAction(part))),
    );
    for (const part of parts) remaining.delete(part);
    return [...parts, ...parts.flatMap(takeParts)];
  };
  for (const change of remaining)
    if (change.path[0] === "rules" && change.path.length === 2) change.parts = takeParts(change);
  return [...remaining];
}
