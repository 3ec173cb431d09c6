// Sign-in through an OpenID provider. After the redirect, the gateway puts the outcome as one word
// into the address's fragment. The token comes in the answer to a request that only this page can
// make.

import { decodeBool, decodeString, decodeToken, messageDecoder } from "@frontdesk/client/decode";
import { fetchJson, type Token } from "@frontdesk/client/staff";
import { parseWebAddress } from "../../ui/links";
import { getBaseUrl } from "../base-url";
import { t } from "./texts";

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
  return t.optional(`outcome.${outcome}`) ?? t("signInFailed");
}
