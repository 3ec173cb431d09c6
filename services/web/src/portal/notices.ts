// The portal's plain pages. They know no conversation, so they use the browser's language.

import { HttpError } from "@frontdesk/client";
import { AppFiles } from "../widget/loader/app-files";
import { choosePageLanguage } from "../widget/loader/page-language";
import {
  linkExpiredText,
  linkExpiredTitle,
  loadFailed,
  ratingStars,
  ratingThanks,
  ratingTitle,
  requestFailed,
  scoreOutOfTen,
  sendRating,
} from "../widget/texts/en.json";

const HTTP_NOT_FOUND = 404;
const ENGLISH = {
  linkExpiredText,
  linkExpiredTitle,
  loadFailed,
  ratingStars,
  ratingThanks,
  ratingTitle,
  requestFailed,
  scoreOutOfTen,
  sendRating,
};

export async function loadPageTexts(baseUrl: string): Promise<typeof ENGLISH> {
  const { textsLanguage } = choosePageLanguage([...navigator.languages]);
  const translated = await new AppFiles(baseUrl).loadTexts(textsLanguage).catch(() => undefined);
  document.documentElement.lang = translated ? textsLanguage : "en";
  document.dir = document.documentElement.lang === "ar" ? "rtl" : "ltr";
  return { ...ENGLISH, ...translated };
}

export function createElement<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const element = document.createElement(tag);
  element.append(...children);
  return element;
}

/** Replaces the whole page, and moves the focus so that a screen reader tells the new title. */
export function showNotice(title: string, ...content: Node[]): void {
  const heading = Object.assign(createElement("h1", title), { tabIndex: -1 });
  document.body.replaceChildren(createElement("main", heading, ...content));
  document.title = title;
  heading.focus();
}

export const hasLinkExpired = (error: unknown) =>
  error instanceof HttpError && error.status === HTTP_NOT_FOUND;

export async function showFailure(baseUrl: string, error: unknown): Promise<void> {
  const texts = await loadPageTexts(baseUrl);
  if (hasLinkExpired(error))
    showNotice(texts.linkExpiredTitle, createElement("p", texts.linkExpiredText));
  else showNotice(texts.loadFailed);
}
