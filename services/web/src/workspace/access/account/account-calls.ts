// The calls of the forms about accounts and blocks, and the texts for their failures.

import { type ApiRequest, callApi, HttpError, type MethodName } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { getBaseUrl } from "../../navigation/base-url";
import { isStaleVersion } from "../../problems/problem-cause";
import { requestErrorText } from "../../problems/request-error-texts";
import { t } from "./texts";

/** Calls a method that needs no token. Rejects with `HttpError`. */
export function callAnonymously<Name extends MethodName>(name: Name, request: ApiRequest<Name>) {
  return callApi({ baseUrl: getBaseUrl() }, name, request);
}

export function accountErrorText(error: unknown): string {
  if (!(error instanceof HttpError)) return t("failed");
  if (error.reason === "wrong_password") return t("wrongOldPassword");
  if (error.reason === "weak_password") return t("weakPassword");
  if (error.reason === "password_expired") return t("passwordExpired");
  if (error.reason === "site_suspended") return t("siteSuspended");
  if (isStaleVersion(error)) return requestErrorText(error);
  if (error.status === 429) return t("tooManyAttempts");
  if (error.status === 403) return t("notAllowed");
  if (error.status === 400) return t("invalidInput");
  return error.status === 0 ? t("noAnswer") : t("failed");
}

/** Runs one submission of a form at a time, and keeps the text of its failure. */
export function useSubmission(
  describeError: (error: unknown) => string | undefined = accountErrorText,
  initialProblem?: string,
) {
  const [problem, setProblem] = useState(initialProblem);
  const [isBusy, setBusy] = useState(false);
  const run = async (action: () => Promise<unknown>): Promise<boolean> => {
    if (isBusy) return false;
    setBusy(true);
    setProblem(undefined);
    try {
      await action();
      return true;
    } catch (error) {
      setProblem(describeError(error));
      return false;
    } finally {
      setBusy(false);
    }
  };
  return { problem, setProblem, isBusy, run };
}
