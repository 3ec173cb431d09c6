// Follows a sign-in with a password that Frontdesk has generated. Others have seen that password, so
// the workspace opens only once the person has chosen their own.

import { useState } from "preact/hooks";
import type { FirstSignIn, StaffSession } from "../../store/session/staff-session";
import { useSubmission } from "./account-calls";
import { FormProblem, NewPasswordField } from "./account-fields";
import { SignInCard } from "./sign-in-card";
import { t } from "./texts";

interface FirstPasswordFormProps {
  session: StaffSession;
  first: FirstSignIn;
  onDone(): void;
}

export function FirstPasswordForm({ session, first, onDone }: FirstPasswordFormProps) {
  const [password, setPassword] = useState("");
  const { problem, isBusy, run } = useSubmission();
  const submit = async () => {
    if (await run(() => session.replaceGeneratedPassword(first, password))) onDone();
  };
  return (
    <SignInCard purpose={t("replaceGeneratedPassword")} submit={submit}>
      <FormProblem text={problem} />
      <label>
        {t("email")}
        <input type="email" readOnly autocomplete="username" value={first.email} />
      </label>
      <NewPasswordField value={password} onChange={setPassword} />
      <button type="submit" class="primary" aria-disabled={isBusy}>
        {t("savePassword")}
      </button>
    </SignInCard>
  );
}
