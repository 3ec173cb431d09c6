// The texts of problems in forms. An English page falls back on the server's own words.

import { type FieldProblem, HttpError } from "@frontdesk/client/api";
import { TEXTS_LANGUAGE } from "../language/page-language";
import { translateCause } from "./cause-texts";
import { causeOfError } from "./problem-cause";
import { requestErrorText } from "./request-error-texts";
import { t } from "./texts";

export { translateCause };

export function describeProblem({ cause, reason = "" }: FieldProblem): string {
  return translateCause(cause) ?? (TEXTS_LANGUAGE === "en" ? reason : t("notAccepted"));
}

export function describeFailure(error: unknown): string {
  const isRejected = error instanceof HttpError && [400, 409, 413].includes(error.status);
  return isRejected
    ? describeProblem(error.problems[0] ?? { reason: error.message, cause: causeOfError(error) })
    : requestErrorText(error);
}
