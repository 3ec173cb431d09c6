// The agent's token. It is kept only for this tab, so closing the tab signs the agent out.

import { decodeString, decodeToken, messageDecoder } from "@frontdesk/client/decode";
import { HttpError, requestStaffToken, type TokenSource } from "@frontdesk/client/staff";
import {
  getBrowserStorage,
  readStoredJson,
  removeStoredKey,
  writeStoredJson,
} from "../ui/browser-storage";
import { getBaseUrl } from "./base-url";
import { fetchProviderToken } from "./provider-sign-in";

/** Values that the next sign-in form is filled with; never the password. */
export interface SignInDefaults {
  site: string;
  email: string;
}

const STAFF_TOKEN_KEY = "frontdesk:console:token";
const SIGN_IN_DEFAULTS_KEY = "frontdesk:console:sign-in-defaults";
/** Proves an earlier sign-in, so that wrong passwords of strangers do not delay this browser. */
const BROWSER_TOKEN_KEY_PREFIX = "frontdesk:console:browser-token";
const HTTP_UNAUTHORIZED = 401;

const decodeSignInDefaults = messageDecoder(
  { site: decodeString, email: decodeString },
  "site",
  "email",
);

export class StaffSession implements TokenSource {
  readonly baseUrl = getBaseUrl();
  readonly #storage = getBrowserStorage("sessionStorage");
  #token = readStoredJson(this.#storage, STAFF_TOKEN_KEY, decodeToken);

  /** Only the server decides whether the token has expired, because this clock may be wrong. */
  get isSignedIn(): boolean {
    return this.#token !== undefined;
  }

  /** The site in the page's address. */
  get siteFromAddress(): string | null {
    return new URLSearchParams(location.search).get("site");
  }

  get signInDefaults(): SignInDefaults {
    const requestedSite = this.siteFromAddress;
    const stored = readStoredJson(
      getBrowserStorage("localStorage"),
      SIGN_IN_DEFAULTS_KEY,
      decodeSignInDefaults,
    );
    return { site: requestedSite ?? stored?.site ?? "", email: stored?.email ?? "" };
  }

  /** Rejects with `HttpError`. */
  async signIn(site: string, email: string, password: string): Promise<void> {
    const lastingStorage = getBrowserStorage("localStorage");
    const browserTokenKey = `${BROWSER_TOKEN_KEY_PREFIX}:${site}/${email.trim().toLowerCase()}`;
    const browserToken = readStoredJson(lastingStorage, browserTokenKey, decodeString);
    const token = await requestStaffToken(this.baseUrl, { site, email, password, browserToken });
    this.storeToken(token.token, token.expiresAt);
    writeStoredJson(lastingStorage, SIGN_IN_DEFAULTS_KEY, { site, email });
    if (token.browserToken) writeStoredJson(lastingStorage, browserTokenKey, token.browserToken);
  }

  /** Completes a sign-in through the provider. Rejects with `HttpError`. */
  async signInWithProvider(): Promise<void> {
    const token = await fetchProviderToken();
    this.storeToken(token.token, token.expiresAt);
  }

  signOut(): void {
    this.#token = undefined;
    removeStoredKey(this.#storage, STAFF_TOKEN_KEY);
  }

  get currentToken(): string | undefined {
    return this.#token?.token;
  }

  async getToken(): Promise<string> {
    if (!this.#token) throw new HttpError(HTTP_UNAUTHORIZED);
    return this.#token.token;
  }

  /** Always rejects: when an agent's token has expired, the agent must sign in again. */
  async renewToken(): Promise<string> {
    throw new HttpError(HTTP_UNAUTHORIZED);
  }

  storeToken(token: string, expiresAt: string): void {
    this.#token = { token, expiresAt };
    writeStoredJson(this.#storage, STAFF_TOKEN_KEY, this.#token);
  }
}
