// Sign-in through an OpenID provider. After the redirect, the gateway puts the outcome as one word
// into the address's fragment. The token comes in the answer to a request that only this page can
// make.

import { decodeBool, decodeString, decodeToken, messageDecoder } from "@frontdesk/client/decode";
import { fetchJson, type Token } from "@frontdesk/client/staff";
import { parseWebAddress } from "../ui/links";
import { getBaseUrl } from "./base-url";

export interface SignInMethods {
  password: boolean;
  oidc: SignInProvider | null;
}

interface SignInProvider {
  label: string;
  /** URL at which the provider's sign-in starts. */
  start: string;
}

const SIGN_IN_OUTCOME_PATTERN = /^#sign-in=([a-z-]+)$/;
/** Used when the gateway does not list its sign-in methods. */
const PASSWORD_SIGN_IN_ONLY: SignInMethods = { password: true, oidc: null };

const decodeSignInProvider = messageDecoder(
  { label: decodeString, start: (value) => parseWebAddress(decodeString(value) ?? "") },
  "label",
  "start",
);
const decodeSignInMethods = messageDecoder({ password: decodeBool, oidc: decodeSignInProvider });

const SIGN_IN_OUTCOME_TEXTS: Record<string, string> = {
  unavailable: "The sign-in service does not answer. Please try again in a moment.",
  busy: "Too many people are signing in. Please try again in a moment.",
  expired: "The sign-in has expired or was started on another page. Please try again.",
  denied: "The sign-in service refused the sign-in.",
  refused: "The sign-in service's answer could not be trusted. Please tell your administrator.",
  unverified:
    "The sign-in service has not verified your e-mail address. Please verify it and try again.",
  "not-allowed": "Your account is not allowed to sign in here. Please ask your administrator.",
  "no-account": "You have no account here yet. Please ask your administrator.",
  disabled: "Your account here is disabled.",
};
const UNKNOWN_SIGN_IN_OUTCOME_TEXT = "Signing in did not work. Please try again.";

export async function fetchSignInMethods(): Promise<SignInMethods> {
  try {
    const url = `${getBaseUrl()}/auth/methods`;
    const { password, oidc = null } = await fetchJson(url, {}, decodeSignInMethods);
    // Always show at least one method, even if the gateway then refuses it.
    return { password: password !== false || !oidc, oidc };
  } catch {
    return PASSWORD_SIGN_IN_ONLY;
  }
}

export function providerSignInUrl(start: string, page: string, site: string | null): string {
  const url = new URL(start);
  url.searchParams.set("page", page);
  if (site) url.searchParams.set("site", site);
  return url.href;
}

/** Gets the token after a successful provider sign-in. Rejects with `HttpError`. */
export async function fetchProviderToken(): Promise<Token> {
  const init: RequestInit = { method: "POST", credentials: "same-origin" };
  return fetchJson(`${getBaseUrl()}/auth/oidc/token`, init, decodeToken);
}

/** Returns the outcome of a provider sign-in and removes it from the address. */
export function consumeSignInOutcome(): string | undefined {
  const outcome = SIGN_IN_OUTCOME_PATTERN.exec(location.hash)?.[1];
  if (outcome) history.replaceState(null, "", location.pathname + location.search);
  return outcome;
}

export function signInOutcomeText(outcome: string): string {
  // Anybody can write this word into the address, even "constructor".
  return (
    (Object.hasOwn(SIGN_IN_OUTCOME_TEXTS, outcome) && SIGN_IN_OUTCOME_TEXTS[outcome]) ||
    UNKNOWN_SIGN_IN_OUTCOME_TEXT
  );
}
