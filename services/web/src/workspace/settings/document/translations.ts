// Knows which translations an edit has left behind. The document marks a translation by the checksum
// of its text, so the mark follows a text that moves, and ends when the text changes. Pure.

import { isJsonObject, listNestedMembers } from "./document-path";
import type { DocumentLocalizedText, SiteDocument } from "./site-document";

/** Languages by checksum. */
export type OutdatedMarks = Record<string, string>;

/** FNV-1a with 32 bits. */
export function translationChecksum(language: string, text: unknown): string {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(`${language} ${text}`))
    hash = Math.imul(hash ^ byte, 0x01000193);
  return (hash >>> 0).toString(16);
}

/** The marks of the texts within `value`. */
export function findOutdatedMarks(value: unknown, marks: OutdatedMarks = {}): OutdatedMarks {
  const languages = new Set(Object.values(marks));
  if (languages.size === 0) return {};
  const checksums = listNestedMembers(value)
    .filter(([name]) => languages.has(name))
    // The widget has all its texts of a language in one object.
    .flatMap(([language, text]) =>
      (isJsonObject(text) ? Object.values(text) : [text]).map((one) =>
        translationChecksum(language, one),
      ),
    );
  return Object.fromEntries(Object.entries(marks).filter(([mark]) => checksums.includes(mark)));
}

export function withoutUnusedMarks(document: SiteDocument): SiteDocument {
  const marks = document.outdated_translations;
  return marks
    ? { ...document, outdated_translations: findOutdatedMarks(document, marks) }
    : document;
}

/** Rewriting a current text outdates the others. Adding or catching up a translation does not. */
export function listOutdatedLanguages(
  before: { texts: DocumentLocalizedText; outdated: string[] },
  after: DocumentLocalizedText,
): string[] {
  const kept = Object.keys(before.texts).filter((language) => language in after);
  const isUnchanged = (language: string) => before.texts[language] === after[language];
  const isRewritten = kept.some((tag) => !isUnchanged(tag) && !before.outdated.includes(tag));
  return kept.filter((tag) => isUnchanged(tag) && (isRewritten || before.outdated.includes(tag)));
}
