// Translates the server's reasons. As with gettext, the key of a text is the server's English phrase.
// A test compares these phrases with the server's code.

import { HttpError } from "@frontdesk/client/api";
import { describeDuration, parseDuration } from "../document-durations";
import { PAGE_LANGUAGE, TEXTS_LANGUAGE } from "../page-language";
import { requestErrorText } from "./request-error-texts";
import { t } from "./texts";
import english from "./texts/en.json";

/** The longest comes first, because it says the most. */
export const REASON_PHRASES = Object.keys(english)
  .flatMap((key) => /^reason\.(.*)/.exec(key)?.slice(1) ?? [])
  .sort((a, b) => b.length - a.length);

function describeBound(bound: string): string {
  const seconds = parseDuration(bound);
  return seconds === undefined ? bound : describeDuration(seconds, PAGE_LANGUAGE);
}

export function translateReason(reason: string): string | undefined {
  for (const phrase of REASON_PHRASES) {
    const pattern = phrase.replace(/[.*+()]/g, "\\$&").replace(/\{(\w+)\}/g, "(?<$1>\\S+)");
    const match = reason.match(pattern);
    const values = Object.entries(match?.groups ?? {}).map(([name, text]) => [
      name,
      describeBound(text),
    ]);
    if (match) return t.optional(`reason.${phrase}`, Object.fromEntries(values));
  }
  return undefined;
}

export function describeProblem(reason: string): string {
  return translateReason(reason) ?? (TEXTS_LANGUAGE === "en" ? reason : t("notAccepted"));
}

export function describeFailure(error: unknown): string {
  const isRefused = error instanceof HttpError && [400, 409, 413].includes(error.status);
  return isRefused
    ? describeProblem(error.problems[0]?.reason ?? error.message)
    : requestErrorText(error);
}
