// Signs in with the link that the operator's platform has sent the browser to.

import { HttpError } from "@frontdesk/client/staff";
import { useEffect } from "preact/hooks";
import { accountErrorText, callAnonymously, useSubmission } from "./account-calls";
import { FormProblem } from "./account-fields";
import type { LinkFormProps } from "./password-link-form";
import { SignInCard } from "./sign-in-card";
import { t } from "./texts";

export default function PlatformLinkForm({ token, session, onDone }: LinkFormProps) {
  const { problem, run } = useSubmission(platformLinkErrorText);
  useEffect(() => {
    void run(async () => {
      const signedIn = await callAnonymously("UseSignInLink", { token });
      session.storeToken(signedIn.token, signedIn.expiresAt);
      onDone();
    });
  }, [token]);
  return (
    <SignInCard purpose={problem ? undefined : t("checkingLink")} submit={onDone}>
      <FormProblem text={problem} />
    </SignInCard>
  );
}

function platformLinkErrorText(error: unknown): string {
  const hasEnded = error instanceof HttpError && error.status === 404;
  return hasEnded ? t("platformLinkEnded") : accountErrorText(error);
}
