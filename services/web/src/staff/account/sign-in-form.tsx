// The sign-in form. It asks for a site only if e-mail address and password fit several.

import { HttpError } from "@frontdesk/client/staff";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { FrontdeskLogo } from "../frontdesk-logo";
import { LanguageChooser } from "../language-chooser";
import type { StaffSession } from "../staff-session";
import { accountErrorText, useSubmission } from "./account-calls";
import { FormProblem } from "./account-fields";
import { fetchSignInMethods, providerSignInUrl, type SignInMethods } from "./provider-sign-in";
import { t } from "./texts";

/** The pages with a sign-in form. */
export type StaffPageName = "console" | "supervisor" | "admin";

interface SignInFormProps {
  page: StaffPageName;
  /** Shown on the form: what the person signs in for. */
  purpose: string;
  session: StaffSession;
  /** Why the person must sign in again, if a session has ended. */
  reason: string | undefined;
  onSignedIn(): void;
}

export function SignInForm({ page, purpose, session, reason, onSignedIn }: SignInFormProps) {
  const [methods, setMethods] = useState<SignInMethods>();
  useEffect(() => {
    void fetchSignInMethods().then(setMethods);
  }, []);
  /** Titles by the names of the sites. */
  const [sites, setSites] = useState<Record<string, string>>();
  const { problem, isBusy, run } = useSubmission((error) => {
    const isAmbiguous = error instanceof HttpError && error.reason === "site_required";
    setSites(isAmbiguous ? error.details : undefined);
    return isAmbiguous ? undefined : signInErrorText(error);
  }, reason);
  const submit = async (form: FormData) => {
    const field = (name: string) => String(form.get(name) ?? "");
    const site = field("site") || (session.siteFromAddress ?? "");
    if (await run(() => session.signIn(site, field("email").trim(), field("password"))))
      onSignedIn();
  };
  return (
    <SignInCard purpose={purpose} submit={submit}>
      <FormProblem text={problem} />
      {methods?.oidc && (
        <a
          class="primary provider-sign-in"
          href={providerSignInUrl(methods.oidc.start, page, session.siteFromAddress)}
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
              name="email"
              type="email"
              required
              maxLength={254}
              autocomplete="username"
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
            />
          </label>
          {sites && <SiteChoice sites={sites} />}
          <button type="submit" class="primary" disabled={isBusy}>
            {isBusy ? t("signingIn") : t("signIn")}
          </button>
          {problem === t("wrongPassword") && <small class="muted">{t("forgotPassword")}</small>}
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
          <label key={site} class="site-choice">
            <input type="radio" name="site" value={site} required /> {title}
          </label>
        ))}
    </fieldset>
  );
}

interface SignInCardProps {
  purpose: string | undefined;
  submit(form: FormData): void;
  children: ComponentChildren;
}

/** The frame of the pages that people see before they are signed in. */
export function SignInCard({ purpose, submit, children }: SignInCardProps) {
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault();
    submit(new FormData(event.currentTarget as HTMLFormElement));
  };
  return (
    <main class="sign-in">
      <form onSubmit={onSubmit}>
        <h1>
          <FrontdeskLogo /> Frontdesk
        </h1>
        {purpose && <p class="muted">{purpose}</p>}
        {children}
      </form>
      <LanguageChooser />
    </main>
  );
}

function signInErrorText(error: unknown): string {
  const isRefused = error instanceof HttpError && (error.status === 401 || error.status === 403);
  return isRefused ? t("wrongPassword") : accountErrorText(error);
}
