// The page on which a person accepts an invitation or chooses a new password.

import type { ReadPasswordLinkResponse } from "@frontdesk/client/api";
import { HttpError } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import type { StaffSession } from "../../store/session/staff-session";
import { accountErrorText, callAnonymously } from "./account-calls";
import { FormProblem, NameField, NewPasswordField } from "./account-fields";
import { linkAccountToProvider } from "./provider-sign-in";
import { SignInCard } from "./sign-in-card";
import { t } from "./texts";
import { RecoveryCodes, useSubmissionWithCode } from "./two-factor";

export interface LinkFormProps {
  token: string;
  session: StaffSession;
  /** The person is signed in, or has given the link up. */
  onDone(): void;
}

export default function PasswordLinkForm({ token, session, onDone }: LinkFormProps) {
  const [description, setDescription] = useState<ReadPasswordLinkResponse>();
  const [name, setName] = useState("");
  const [password, setPassword] = useState("");
  const { problem, isBusy, run, runWithCode, codeStep, recoveryCodes } =
    useSubmissionWithCode(linkErrorText);
  useEffect(() => {
    void run(async () => {
      const found = await callAnonymously("ReadPasswordLink", { token });
      setDescription(found);
      setName(found.link.name ?? "");
    });
  }, [token]);
  if (recoveryCodes)
    return (
      <SignInCard purpose={t("twoFactor")} submit={onDone}>
        <RecoveryCodes codes={recoveryCodes} onDone={onDone} />
      </SignInCard>
    );
  if (!description)
    return (
      <SignInCard purpose={problem ? undefined : t("checkingLink")} submit={onDone}>
        <FormProblem text={problem} />
        {problem && (
          <button type="submit" class="primary">
            {t("goToSignIn")}
          </button>
        )}
      </SignInCard>
    );
  const { link, providerLabel, providerOnly, siteTitle: site = "Frontdesk" } = description;
  const providerButton = providerLabel && (
    <button
      type="button"
      class="primary"
      disabled={isBusy}
      onClick={() => run(() => linkAccountToProvider(token))}
    >
      {t("signInWith", { provider: providerLabel })}
    </button>
  );
  if (providerOnly && providerButton)
    return (
      <SignInCard purpose={t("joinWithProvider", { site, email: link.email })} submit={onDone}>
        <FormProblem text={problem} />
        {providerButton}
      </SignInCard>
    );
  const isInvitation = link.purpose === "PASSWORD_LINK_PURPOSE_INVITATION";
  const submit = async () => {
    const request = { token, password, name: isInvitation ? name : "" };
    if (await runWithCode((code) => session.signInWithLink(link.email, { ...request, code })))
      onDone();
  };
  return (
    <SignInCard purpose={t(isInvitation ? "welcome" : "choosePassword", { site })} submit={submit}>
      <FormProblem text={problem} />
      {providerButton}
      {providerButton && <p class="sign-in-separator muted">{t("orWithPassword")}</p>}
      <label>
        {t("email")}
        <input type="email" autocomplete="username" readOnly value={link.email} />
      </label>
      {isInvitation && <NameField value={name} onChange={setName} />}
      <NewPasswordField value={password} onChange={setPassword} />
      {codeStep}
      <button type="submit" class="primary" disabled={isBusy}>
        {isInvitation ? t("join") : t("savePassword")}
      </button>
    </SignInCard>
  );
}

function linkErrorText(error: unknown): string {
  return error instanceof HttpError && error.status === 404
    ? t("linkEnded")
    : accountErrorText(error);
}
