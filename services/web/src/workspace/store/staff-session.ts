// The agent's token. It is kept only for this tab, so closing the tab signs the agent out.

import { type ApiRequest, type ApiResponse, callApi, type MethodName } from "@frontdesk/client/api";
import { decodeString, decodeToken } from "@frontdesk/client/decode";
import { HttpError, type Token, type TokenSource } from "@frontdesk/client/staff";
import { readStoredJson, removeStoredKey, writeStoredJson } from "../../ui/browser-storage";
import { callAnonymously } from "../account/account-calls";
import { fetchProviderToken } from "../account/provider-sign-in";
import { getBaseUrl } from "../base-url";

const STAFF_TOKEN_KEY = "frontdesk:console:token";
const LAST_EMAIL_KEY = "frontdesk:console:last-email";
/** Proves an earlier sign-in, so that wrong passwords of strangers do not delay this browser. */
const BROWSER_TOKEN_KEY_PREFIX = "frontdesk:console:browser-token";
const HTTP_UNAUTHORIZED = 401;

function browserTokenKey(site: string, email: string): string {
  return `${BROWSER_TOKEN_KEY_PREFIX}:${site}/${email.toLowerCase()}`;
}

export class StaffSession implements TokenSource {
  readonly baseUrl = getBaseUrl();
  #token = readStoredJson("sessionStorage", STAFF_TOKEN_KEY, decodeToken);

  /** Only the server decides whether the token has expired, because this clock may be wrong. */
  get isSignedIn(): boolean {
    return this.#token !== undefined;
  }

  /** The site in the page's address. */
  get siteFromAddress(): string | null {
    return new URLSearchParams(location.search).get("site");
  }

  /** The e-mail address of the last sign-in in this browser. */
  get lastEmail(): string {
    return readStoredJson("localStorage", LAST_EMAIL_KEY, decodeString) ?? "";
  }

  /** Calls a method of the API as this person. Rejects with `HttpError`. */
  async call<Name extends MethodName>(
    name: Name,
    request: ApiRequest<Name>,
  ): Promise<ApiResponse<Name>> {
    return callApi({ baseUrl: this.baseUrl, token: await this.getToken() }, name, request);
  }

  /** `site` may be empty. Rejects with `HttpError`. */
  async signIn(site: string, email: string, password: string, code: string): Promise<Token> {
    const key = browserTokenKey(site, email);
    const browserToken = readStoredJson("localStorage", key, decodeString);
    const token = await callAnonymously("SignIn", { site, email, password, code, browserToken });
    return this.#rememberSignIn(site, email, token);
  }

  /** Sets a password with the link of an invitation or a reset. Rejects with `HttpError`. */
  async signInWithLink(email: string, request: ApiRequest<"UsePasswordLink">): Promise<Token> {
    return this.#rememberSignIn("", email, await callAnonymously("UsePasswordLink", request));
  }

  /** Replaces the token, because all earlier ones end. Rejects with `HttpError`. */
  async changePassword(oldPassword: string, newPassword: string): Promise<void> {
    const token = await this.call("ChangeOwnPassword", { oldPassword, newPassword });
    this.#rememberSignIn("", this.lastEmail, token);
  }

  /** Replaces the token, as `changePassword` does. */
  async setUpSecondFactor(password: string, code: string): Promise<Token> {
    const token = await this.call("SetUpOwnSecondFactor", { password, code });
    return this.#rememberSignIn("", this.lastEmail, token);
  }

  #rememberSignIn(site: string, email: string, answer: Token): Token {
    const { token, expiresAt, browserToken } = answer;
    this.storeToken(token, expiresAt);
    writeStoredJson("localStorage", LAST_EMAIL_KEY, email);
    if (browserToken) writeStoredJson("localStorage", browserTokenKey(site, email), browserToken);
    return answer;
  }

  /** Completes a sign-in through the provider. Rejects with `HttpError`. */
  async signInWithProvider(): Promise<void> {
    const token = await fetchProviderToken();
    this.storeToken(token.token, token.expiresAt);
  }

  /** The tab forgets its token even if the server cannot be reached. */
  signOut({ onServer }: { onServer: boolean }): void {
    if (onServer) this.call("EndOwnSignIn", { signInId: "current" }).catch(() => undefined);
    this.#token = undefined;
    removeStoredKey("sessionStorage", STAFF_TOKEN_KEY);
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
    writeStoredJson("sessionStorage", STAFF_TOKEN_KEY, this.#token);
  }
}
