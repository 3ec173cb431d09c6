// Asks for an email with a link to choose a new password. It never learns whether the account exists.

import { HttpError } from "@frontdesk/client/staff";
import { useEffect, useRef, useState } from "preact/hooks";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { accountErrorText, callAnonymously, useSubmission } from "./account-calls";
import { FormProblem } from "./account-fields";
import { SignInCard } from "./sign-in-card";
import { t } from "./texts";

function resetErrorText(error: unknown): string {
  const cannotSend = error instanceof HttpError && [409, 503].includes(error.status);
  return cannotSend ? t("resetImpossible") : accountErrorText(error);
}

export function ForgotPasswordForm({ email, back }: { email: string; back(): void }) {
  const { problem, isBusy, run } = useSubmission(resetErrorText);
  const [isRequested, setRequested] = useState(false);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  const submit = async (form: FormData) => {
    const body = { email: String(form.get("email")).trim(), language: PAGE_LANGUAGE };
    setRequested(false);
    setRequested(await run(() => callAnonymously("RequestPasswordReset", body)));
  };
  return (
    <SignInCard purpose={t("resetPurpose")} submit={submit}>
      <FormProblem text={problem} />
      <label>
        {t("email")}
        <input
          ref={input}
          name="email"
          type="email"
          required
          maxLength={254}
          autocomplete="username"
          defaultValue={email}
        />
      </label>
      <button type="submit" class="primary" aria-disabled={isBusy}>
        {t("sendResetLink")}
      </button>
      {isRequested && <p role="status">{t("resetRequested")}</p>}
      <button type="button" class="sign-in-switch" onClick={back}>
        {t("backToSignIn")}
      </button>
    </SignInCard>
  );
}
