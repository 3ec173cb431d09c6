// Carries the unsaved edits of an article over to the version that a colleague has saved. Pure.
//
// The API replaces a whole article, so the editor's copy would otherwise undo all of the colleague's
// work. Each field that the user has not changed follows the newer version. If both have changed a
// field, the user's text stays, and the colleague's is listed as a conflict.

import type { Article, ArticleText } from "@frontdesk/client/api";
import { findText, isSame, isSameText, SHARED_FIELDS, TEXT_FIELDS } from "./article-saves";

export interface RebasedEdits {
  article: Article;
  /** The base for further edits. It has the old value of a conflict, which therefore stays listed. */
  base: Article;
  /** The colleague's texts that saving would replace. */
  conflicts: string[];
}

/** `base` is the version with which the edits began. */
export function rebaseEdits(base: Article, edited: Article, stored: Article): RebasedEdits {
  const conflicts: string[] = [];
  const merge = <Part>(names: readonly (keyof Part)[], old: Part, own: Part, newer: Part) => {
    const merged = { ...newer };
    const nextBase = { ...newer };
    for (const name of names.filter((one) => !isSame(own[one], old[one]))) {
      merged[name] = own[name];
      if (isSame(newer[name], old[name]) || isSame(newer[name], own[name])) continue;
      nextBase[name] = old[name];
      conflicts.push([newer[name] ?? []].flat().join("\n"));
    }
    return { merged, nextBase };
  };

  const shared = merge(SHARED_FIELDS, base, edited, stored);
  const texts: ArticleText[] = [];
  const baseTexts = [...(stored.texts ?? [])];
  for (const own of edited.texts ?? []) {
    const old = findText(base, own.language);
    const newer = findText(stored, own.language);
    if (newer) {
      const { merged, nextBase } = merge([...TEXT_FIELDS, "draft"], old ?? {}, own, newer);
      texts.push(merged);
      baseTexts[baseTexts.indexOf(newer)] = nextBase;
    } else if (!isSameText(own, old)) texts.push({ ...own, draft: true });
  }

  // A translation that the user has removed comes back if the colleague has worked on it.
  for (const newer of stored.texts ?? []) {
    const isNew = !isSameText(newer, findText(base, newer.language));
    if (isNew && !findText(edited, newer.language)) texts.push(newer);
  }
  return {
    article: { ...shared.merged, texts },
    base: { ...shared.nextBase, texts: baseTexts },
    conflicts,
  };
}
