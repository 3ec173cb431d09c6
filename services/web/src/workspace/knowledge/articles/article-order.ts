// Puts articles in the order of the help centre. Pure.

import type { Article, ArticleText } from "@frontdesk/client/api";
import { PAGE_LANGUAGE, TEXTS_LANGUAGE } from "../../language/page-language";

export interface ArticleCategory {
  name: string;
  articles: Article[];
}

/** The text in the workspace's language, or else the original. */
export function readableText({ texts = [] }: Article): ArticleText {
  return texts.find((text) => text.language === TEXTS_LANGUAGE) ?? texts[0] ?? {};
}

export function groupInOrder(articles: Article[]): ArticleCategory[] {
  const place = (article: Article) => article.position || Number.MAX_SAFE_INTEGER;
  const category = (article: Article) => readableText(article).category ?? "";
  const sorted = [...articles].sort(
    (a, b) =>
      place(a) - place(b) ||
      Number(!category(a)) - Number(!category(b)) ||
      category(a).localeCompare(category(b), PAGE_LANGUAGE),
  );

  const groups = new Map(sorted.map((article) => [category(article), [] as Article[]]));
  for (const article of sorted) groups.get(category(article))?.push(article);
  return [...groups].map(([name, articles]) => ({ name, articles }));
}
