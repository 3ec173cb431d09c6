// The sign-in form.

import { HttpError } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import { fetchSignInMethods, providerSignInUrl, type SignInMethods } from "./provider-sign-in";
import type { SignInDefaults, StaffSession } from "./staff-session";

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
  const { signInDefaults } = session;
  const [methods, setMethods] = useState<SignInMethods>();
  useEffect(() => {
    void fetchSignInMethods().then(setMethods);
  }, []);
  const [problem, setProblem] = useState(reason);
  const [busy, setBusy] = useState(false);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const field = (name: string) => String(form.get(name) ?? "").trim();
    setBusy(true);
    setProblem(undefined);
    try {
      await session.signIn(field("site"), field("email"), String(form.get("password") ?? ""));
      onSignedIn();
    } catch (error) {
      setProblem(signInErrorText(error));
      setBusy(false);
    }
  };
  return (
    <main class="sign-in">
      <form onSubmit={submit}>
        <h1>
          <FrontdeskLogo /> Frontdesk
        </h1>
        <p class="muted">{purpose}</p>
        {problem && (
          <p class="error-text" role="alert">
            {problem}
          </p>
        )}
        {methods?.oidc && (
          <a
            class="primary provider-sign-in"
            href={providerSignInUrl(methods.oidc.start, page, session.siteFromAddress)}
          >
            Sign in with {methods.oidc.label}
          </a>
        )}
        {methods?.oidc && methods.password && (
          <p class="sign-in-separator muted">or with a password</p>
        )}
        {methods?.password !== false && (
          <PasswordSignInFields {...{ defaults: signInDefaults, busy }} />
        )}
      </form>
    </main>
  );
}

interface PasswordSignInFieldsProps {
  defaults: SignInDefaults;
  busy: boolean;
}

function PasswordSignInFields({ defaults, busy }: PasswordSignInFieldsProps) {
  return (
    <>
      <label>
        Site
        <input
          name="site"
          required
          maxLength={64}
          autocomplete="organization"
          autocapitalize="none"
          spellcheck={false}
          defaultValue={defaults.site}
        />
      </label>
      <label>
        E-mail
        <input
          name="email"
          type="email"
          required
          maxLength={254}
          autocomplete="username"
          defaultValue={defaults.email}
        />
      </label>
      <label>
        Password
        <input
          name="password"
          type="password"
          required
          maxLength={200}
          autocomplete="current-password"
        />
      </label>
      <button type="submit" class="primary" disabled={busy}>
        {busy ? "Signing in…" : "Sign in"}
      </button>
    </>
  );
}

export function FrontdeskLogo() {
  return (
    <svg class="frontdesk-logo" viewBox="0 0 32 32" width="28" height="28" aria-hidden="true">
      <rect width="32" height="32" rx="8" />
      <path d="M7 8.5h18v12H15.5L10.5 25v-4.5H7z" />
    </svg>
  );
}

function signInErrorText(error: unknown): string {
  const status = error instanceof HttpError ? error.status : -1;
  if (status === 401 || status === 403) return "Site, e-mail or password is wrong.";
  if (status === 429) return "Too many attempts. Please wait a moment.";
  if (status === 0) return "The server does not answer. Is the network up?";
  return "Signing in did not work. Please try again.";
}
