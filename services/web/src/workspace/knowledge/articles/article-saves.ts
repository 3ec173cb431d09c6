// Decides which edits a button of the editor saves, and which stay unsaved. Pure.
//
// The API replaces a whole article, but a button concerns the language that is shown. An edit of
// another language goes along only if it is a draft, so that no button publishes a half-written text
// that its user does not see.

import type { Article, ArticleText } from "@frontdesk/client/api";

export const TEXT_FIELDS = [
  "title",
  "category",
  "body",
  "shortAnswer",
  "examples",
  "outOfDate",
] as const;
export const SHARED_FIELDS = ["slug", "staffOnly", "needsNoAction", "pages"] as const;

/** The server leaves out a value that is empty. */
const toComparable = (value: unknown) => JSON.stringify([value || []].flat());
export const isSame = (one: unknown, other: unknown) => toComparable(one) === toComparable(other);

export const findText = ({ texts = [] }: Article, language: string | undefined) =>
  texts.find((text) => text.language === language);

export function isSameText(text: ArticleText, other: ArticleText | undefined): boolean {
  return !!other && TEXT_FIELDS.every((name) => isSame(text[name], other[name]));
}

export function isTextUnsaved(text: ArticleText, stored: Article): boolean {
  return !isSameText(text, findText(stored, text.language));
}

/** The article to send. `draft` says whether the shown language is saved as a draft. */
export function selectSavedEdits(
  stored: Article,
  edited: Article,
  language: string | undefined,
  draft: boolean,
): Article {
  const texts = (edited.texts ?? []).map((text) => {
    if (text.language === language) return { ...text, draft };
    const old = findText(stored, text.language);
    return old && !old.draft ? old : { ...text, draft: true };
  });
  if (!draft) return { ...edited, texts };

  // Saving a draft changes nothing about the languages that are published.
  const published = (stored.texts ?? []).filter((old) => !old.draft && old.language !== language);
  texts.push(...published.filter((old) => !findText(edited, old.language)));
  return { ...(published.length > 0 ? stored : edited), texts };
}

/** The saved article with the edits that were not sent, or that were made since. */
export function keepUnsavedEdits(saved: Article, sent: Article, edited: Article) {
  const texts = (edited.texts ?? []).map((text) => {
    const savedText = findText(saved, text.language);
    if (savedText && isSameText(text, findText(sent, text.language))) return savedText;
    return { ...text, draft: savedText ? savedText.draft : true };
  });
  const unsent = SHARED_FIELDS.filter((name) => !isSame(edited[name], sent[name]));
  const hasUnsavedText =
    texts.length !== saved.texts?.length || texts.some((text) => isTextUnsaved(text, saved));
  if (unsent.length === 0 && !hasUnsavedText) return undefined;

  const shared: Article = Object.fromEntries(unsent.map((name) => [name, edited[name]]));
  return { ...saved, ...shared, texts };
}
