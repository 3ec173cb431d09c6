// Works out the article that restoring an earlier version gives. Pure.

import type { Article } from "@frontdesk/client/api";

/**
 * The earlier texts, in the place of the current ones. A translation that came later stays, and
 * nothing becomes public that is hidden now, because the earlier version knows of neither.
 */
export function restoreArticle(earlier: Article, current: Article): Article {
  const currentTexts = current.texts ?? [];
  const restored = (earlier.texts ?? []).map((text) => {
    const now = currentTexts.find(({ language }) => language === text.language);
    return !now || now.draft ? { ...text, draft: true } : text;
  });
  const later = currentTexts.filter((text) =>
    restored.every(({ language }) => language !== text.language),
  );
  return {
    ...earlier,
    staffOnly: Boolean(earlier.staffOnly || current.staffOnly),
    texts: [...restored, ...later],
    version: current.version ?? 0,
  };
}
