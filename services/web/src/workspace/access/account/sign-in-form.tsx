// The sign-in form. It asks for a site only if email address and password fit several.

import { HttpError } from "@frontdesk/client/staff";
import { useEffect, useRef, useState } from "preact/hooks";
import type { FirstSignIn, StaffSession } from "../../store/session/staff-session";
import { accountErrorText } from "./account-calls";
import { FormProblem } from "./account-fields";
import { FirstPasswordForm } from "./first-password-form";
import { ForgotPasswordForm } from "./forgot-password-form";
import {
  completeProviderSignIn,
  consumeSignInOutcome,
  fetchSignInMethods,
  linkAccountToProvider,
  providerSignInUrl,
  rememberReturnAddress,
  type SignInMethods,
} from "./provider-sign-in";
import { SignInCard } from "./sign-in-card";
import { t } from "./texts";
import { RecoveryCodes, useSubmissionWithCode } from "./two-factor";

interface SignInFormProps {
  session: StaffSession;
  onSignedIn(): void;
}

export default function SignInForm({ session, onSignedIn }: SignInFormProps) {
  const [outcome] = useState(consumeSignInOutcome);
  const [reason, setReason] = useState(session.endReason && t(`ended.${session.endReason}`));
  useEffect(() => {
    if (outcome)
      void completeProviderSignIn(session, outcome).then((problem) =>
        problem ? setReason(problem) : onSignedIn(),
      );
  }, []);
  if (outcome && !reason) return null;
  const linkAccount = () =>
    session
      .getToken()
      .then(linkAccountToProvider)
      .catch(() => setReason(t("outcome.unavailable")));
  const next = reason === t("outcome.not-linked") ? linkAccount : onSignedIn;
  return <CredentialsForm key={reason} session={session} reason={reason} onSignedIn={next} />;
}

function CredentialsForm({ session, reason, onSignedIn }: SignInFormProps & { reason?: string }) {
  const [methods, setMethods] = useState<SignInMethods>();
  useEffect(() => {
    void fetchSignInMethods().then(setMethods);
  }, []);
  /** Titles by the names of the sites. */
  const [sites, setSites] = useState<Record<string, string>>();
  const { problem, isBusy, runWithCode, codeStep, recoveryCodes } = useSubmissionWithCode(
    (error) => {
      const isAmbiguous = error instanceof HttpError && error.reason === "site_required";
      setSites(isAmbiguous ? error.details : undefined);
      return isAmbiguous ? undefined : signInErrorText(error);
    },
    reason,
  );
  /** Set while the person asks for a new password. */
  const [resetEmail, setResetEmail] = useState<string>();
  const [first, setFirst] = useState<FirstSignIn>();
  const [hasSavedCodes, setSavedCodes] = useState(false);
  const emailInput = useRef<HTMLInputElement>(null);
  if (resetEmail !== undefined)
    return <ForgotPasswordForm email={resetEmail} back={() => setResetEmail(undefined)} />;
  const afterCodes = first ? () => setSavedCodes(true) : onSignedIn;
  if (recoveryCodes && !hasSavedCodes)
    return (
      <SignInCard purpose={t("twoFactor")} submit={afterCodes}>
        <RecoveryCodes codes={recoveryCodes} onDone={afterCodes} />
      </SignInCard>
    );
  if (first) return <FirstPasswordForm session={session} first={first} onDone={onSignedIn} />;
  const submit = async (form: FormData) => {
    const field = (name: string) => String(form.get(name) ?? "");
    const site = field("site") || (session.siteFromAddress ?? "");
    const email = field("email").trim();
    const password = field("password");
    let isGenerated = false;
    const signIn = async (code: string) => {
      const answer = await session.signIn(site, email, password, code);
      isGenerated = Boolean(answer.passwordExpiresAt);
      if (isGenerated) setFirst({ token: answer.token, email, password });
      return answer;
    };
    if ((await runWithCode(signIn)) && !isGenerated) onSignedIn();
  };
  return (
    <SignInCard purpose={t("purpose")} submit={submit}>
      <FormProblem text={problem} />
      {methods?.oidc && (
        <a
          class="primary"
          href={providerSignInUrl(methods.oidc.start, session.siteFromAddress)}
          onClick={rememberReturnAddress}
        >
          {t("signInWith", { provider: methods.oidc.label })}
        </a>
      )}
      {methods?.oidc && methods.password && (
        <p class="sign-in-separator muted">{t("orWithPassword")}</p>
      )}
      {methods?.password !== false && (
        <>
          <label>
            {t("email")}
            <input
              ref={emailInput}
              name="email"
              type="email"
              required
              maxLength={254}
              autocomplete="username"
              autofocus={!session.lastEmail}
              defaultValue={session.lastEmail}
            />
          </label>
          <label>
            {t("password")}
            <input
              name="password"
              type="password"
              required
              maxLength={200}
              autocomplete="current-password"
              autofocus={session.lastEmail !== ""}
            />
          </label>
          {sites && <SiteChoice sites={sites} />}
          {codeStep}
          <button type="submit" class="primary" disabled={isBusy}>
            {isBusy ? t("signingIn") : t("signIn")}
          </button>
          <button
            type="button"
            class="sign-in-switch"
            onClick={() => setResetEmail(emailInput.current?.value ?? "")}
          >
            {t("forgotPassword")}
          </button>
        </>
      )}
    </SignInCard>
  );
}

function SiteChoice({ sites }: { sites: Record<string, string> }) {
  const group = useRef<HTMLFieldSetElement>(null);
  useEffect(() => group.current?.querySelector("input")?.focus(), []);
  return (
    <fieldset ref={group} class="option-group">
      <legend>{t("chooseSite")}</legend>
      {Object.entries(sites)
        .sort()
        .map(([site, title]) => (
          <label key={site} class="radio-option">
            <input type="radio" name="site" value={site} required /> {title}
          </label>
        ))}
    </fieldset>
  );
}

function signInErrorText(error: unknown): string {
  const isRejected =
    error instanceof HttpError &&
    [401, 403].includes(error.status) &&
    !["password_expired", "site_suspended"].includes(error.reason ?? "");
  return isRejected ? t("wrongPassword") : accountErrorText(error);
}
