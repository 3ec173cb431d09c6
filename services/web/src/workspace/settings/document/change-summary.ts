// Sums up the differences between two documents as people think of them. Pure.

import { type DocumentChange, listChanges } from "./document-changes";
import { getAtPath, isSameJson, listNestedMembers } from "./document-path";
import type { SiteDocument } from "./site-document";

export interface SummedChange extends DocumentChange {
  /** The questions and mails that were added for a new rule, as a template does it. */
  parts: DocumentChange[];
}

/** The action that uses an added question or mail. */
function usingAction({ path, before }: DocumentChange): unknown {
  if (before !== undefined) return undefined;
  if (path[0] === "questions" && path.length === 2) return ["ask", getAtPath(path[1], ["item"])];
  return path[0] === "mail" && path[1] === "templates" ? ["mail", path[2]] : undefined;
}

/** Checksums mean nothing to people, so the marks count as one list of languages. */
function withListedMarks(document: SiteDocument) {
  const languages = Object.values(document.outdated_translations ?? {}).sort();
  return { ...document, outdated_translations: languages };
}

export function summarizeChanges(before: SiteDocument, after: SiteDocument): SummedChange[] {
  const changes = listChanges(withListedMarks(before), withListedMarks(after));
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
