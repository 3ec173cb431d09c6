// The page of the one-time link, on which the owner names the site and creates the first account.

import { HttpError } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { accountErrorText, callAnonymously } from "../../../access/account/account-calls";
import {
  FieldWithHelp,
  FormProblem,
  NameField,
  NewPasswordField,
} from "../../../access/account/account-fields";
import type { LinkFormProps } from "../../../access/account/password-link-form";
import { SignInCard } from "../../../access/account/sign-in-card";
import { t as account } from "../../../access/account/texts";
import { RecoveryCodes, useSubmissionWithCode } from "../../../access/account/two-factor";
import { toOrigin } from "../installation/site-address";
import { t } from "./texts";

export default function SetupForm({ token, session, onDone }: LinkFormProps) {
  const [name, setName] = useState("");
  const [password, setPassword] = useState("");
  /** Set once the link is used. Only the sign-in is left then. */
  const [created, setCreated] = useState<{ site: string; email: string }>();
  const { problem, isBusy, runWithCode, codeStep, recoveryCodes } =
    useSubmissionWithCode(setupErrorText);
  const createSite = async (form: FormData) => {
    const field = (key: string) => String(form.get(key) ?? "").trim();
    const email = field("email");
    const { site = "" } = await callAnonymously("SetUpSite", {
      ...{ token, name, email, password },
      siteName: field("siteName"),
      origin: toOrigin(field("origin")),
      requireTwoFactor: form.has("twoFactor"),
    });
    history.replaceState(null, "", location.pathname);
    setCreated({ site, email });
    return { site, email };
  };
  const submit = async (form: FormData) => {
    const signIn = async (code: string) => {
      const { site, email } = created ?? (await createSite(form));
      return session.signIn(site, email, password, code);
    };
    if (await runWithCode(signIn)) onDone();
  };
  if (recoveryCodes)
    return (
      <SignInCard purpose={account("twoFactor")} submit={onDone}>
        <RecoveryCodes codes={recoveryCodes} onDone={onDone} />
      </SignInCard>
    );
  return (
    <SignInCard purpose={t(created ? "setup.created" : "setup.purpose")} submit={submit}>
      {!created && (
        <>
          <label>
            {t("setup.siteName")}
            <input name="siteName" required maxLength={80} autocomplete="organization" />
          </label>
          <FieldWithHelp label={t("setup.origin")} help={t("setup.originHelp")}>
            {(control) => (
              <input {...control} name="origin" inputMode="url" placeholder="www.shop.example" />
            )}
          </FieldWithHelp>
          <NameField value={name} onChange={setName} />
          <label>
            {account("email")}
            <input name="email" type="email" required maxLength={254} autocomplete="username" />
          </label>
          <NewPasswordField value={password} onChange={setPassword} />
          <label class="checkbox-option">
            <input name="twoFactor" type="checkbox" defaultChecked /> {t("setup.twoFactor")}
          </label>
        </>
      )}
      {codeStep}
      <FormProblem text={problem} />
      {problem === t("setup.ended") && <a href="./">{account("goToSignIn")}</a>}
      <button type="submit" class="primary" disabled={isBusy}>
        {created ? account("signIn") : t("setup.create")}
      </button>
    </SignInCard>
  );
}

function setupErrorText(error: unknown): string {
  if (error instanceof HttpError && error.status === 404) return t("setup.ended");
  const isOrigin = error instanceof HttpError && error.problems[0]?.field?.startsWith("origins");
  return isOrigin ? t("setup.wrongOrigin") : accountErrorText(error);
}
