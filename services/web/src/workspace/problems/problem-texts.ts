// Translates the server's problems by their codes. A test compares the texts with the declarations.

import { type FieldProblem, HttpError, type ProblemCause } from "@frontdesk/client/api";
import { describeDuration, parseDuration } from "../document-durations";
import { PAGE_LANGUAGE, TEXTS_LANGUAGE } from "../page-language";
import { causeOfError } from "./problem-cause";
import { requestErrorText } from "./request-error-texts";
import { t } from "./texts";

function describeBound(bound: string): string {
  const seconds = parseDuration(bound);
  return seconds === undefined ? bound : describeDuration(seconds, PAGE_LANGUAGE);
}

/** Undefined without a code, and for a code of a newer server. */
export function translateCause(cause: ProblemCause | undefined): string | undefined {
  const values = Object.entries(cause?.arguments ?? {}).map(([name, value]) => [
    name,
    name === "least" || name === "most" ? describeBound(value) : value,
  ]);
  return t.optional(`code.${cause?.code}`, Object.fromEntries(values));
}

export function describeProblem({ cause, reason = "" }: FieldProblem): string {
  return translateCause(cause) ?? (TEXTS_LANGUAGE === "en" ? reason : t("notAccepted"));
}

export function describeFailure(error: unknown): string {
  const isRejected = error instanceof HttpError && [400, 409, 413].includes(error.status);
  return isRejected
    ? describeProblem(error.problems[0] ?? { reason: error.message, cause: causeOfError(error) })
    : requestErrorText(error);
}
