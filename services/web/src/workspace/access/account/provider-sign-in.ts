// Sign-in through an OpenID provider. After the redirect, the gateway puts the outcome as one word
// into the address's fragment. The token comes in the answer to a request that only this page can
// make.

import { decodeBool, decodeString, decodeToken, messageDecoder } from "@frontdesk/client/decode";
import { fetchJson, HttpError } from "@frontdesk/client/staff";
import { readStoredText, writeStoredText } from "../../../ui/browser-storage";
import { parseWebAddress } from "../../../ui/text/links";
import { getBaseUrl } from "../../navigation/base-url";
import type { StaffSession } from "../../store/session/staff-session";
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

const SIGN_IN_OUTCOME_PATTERN = /^#sign-in=(.*)/;
const RETURN_ADDRESS_KEY = "frontdesk:workspace:return-address";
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
    // Always show at least one method, even if the gateway then rejects it.
    return { password: password !== false || !oidc, oidc };
  } catch {
    return PASSWORD_SIGN_IN_ONLY;
  }
}

export function providerSignInUrl(start: string, site: string | null): string {
  const url = new URL(start);
  if (site) url.searchParams.set("site", site);
  return url.href;
}

const decodeLinkStart = messageDecoder(
  { url: (value) => parseWebAddress(decodeString(value) ?? "") },
  "url",
);

/** Leaves for the provider with the token of an invitation or a new sign-in. Rejects with `HttpError`. */
export async function linkAccountToProvider(token: string): Promise<void> {
  const headers = { authorization: `Bearer ${token}` };
  const init: RequestInit = { method: "POST", credentials: "same-origin", headers };
  const { url } = await fetchJson(`${getBaseUrl()}/auth/oidc/link`, init, decodeLinkStart);
  location.assign(url);
}

/** The gateway sends the browser back to `/`, so the tab remembers the rest of its address. */
export function rememberReturnAddress(): void {
  writeStoredText("sessionStorage", RETURN_ADDRESS_KEY, location.hash.slice(2));
}

/** Returns the outcome of a provider sign-in and removes it from the address. */
export function consumeSignInOutcome(): string | undefined {
  const outcome = SIGN_IN_OUTCOME_PATTERN.exec(location.hash)?.[1];
  if (outcome !== undefined)
    history.replaceState(null, "", `#/${readStoredText("sessionStorage", RETURN_ADDRESS_KEY)}`);
  return outcome;
}

/** Works once after the outcome "ok". Rejects with `HttpError`. */
export function fetchProviderToken() {
  const init: RequestInit = { method: "POST", credentials: "same-origin" };
  return fetchJson(`${getBaseUrl()}/auth/oidc/token`, init, decodeToken);
}

/** Fetches the token. Returns the reason if the sign-in has failed. */
export async function completeProviderSignIn(
  session: StaffSession,
  outcome: string,
): Promise<string | undefined> {
  if (outcome !== "ok") return signInOutcomeText(outcome);
  try {
    const answer = await fetchProviderToken();
    session.storeToken(answer.token, answer.expiresAt);
    return undefined;
  } catch (error) {
    const isTemporary = error instanceof HttpError && error.retryable;
    return signInOutcomeText(isTemporary ? "unavailable" : "expired");
  }
}

export function signInOutcomeText(outcome: string): string {
  return t.optional(`outcome.${outcome}`) ?? t("signInFailed");
}
