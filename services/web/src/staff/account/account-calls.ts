// The HTTP calls about a person's own account and about blocks, and the texts for their failures.

import type { Decoder } from "@frontdesk/client/decode";
import { fetchJson, HttpError } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { getBaseUrl } from "../base-url";
import { t } from "./texts";

/** Posts JSON to a path below `/v1/`. Rejects with `HttpError`. */
export function postToGateway<T>(
  path: string,
  body: object,
  decoder: Decoder<T>,
  token?: string,
): Promise<T> {
  const headers = new Headers({ "Content-Type": "application/json" });
  if (token) headers.set("Authorization", `Bearer ${token}`);
  const init = { method: "POST", headers, body: JSON.stringify(body) };
  return fetchJson(`${getBaseUrl()}/v1/${path}`, init, decoder);
}

export function accountErrorText(error: unknown): string {
  if (!(error instanceof HttpError)) return t("failed");
  if (error.reason === "wrong_password") return t("wrongOldPassword");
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
