// The agent's token. All tabs of the browser share it, so they sign in and out together.

import { type ApiRequest, type ApiResponse, callApi, type MethodName } from "@frontdesk/client/api";
import { decodeString, decodeToken } from "@frontdesk/client/decode";
import { HttpError, type Token, type TokenSource } from "@frontdesk/client/staff";
import { readStoredJson, removeStoredKey, writeStoredJson } from "../../../ui/browser-storage";
import { ObservableStore } from "../../../ui/observable-store";
import { getBaseUrl } from "../../navigation/base-url";
import { readTokenClaims } from "./token-claims";

const STAFF_TOKEN_KEY = "frontdesk:workspace:token";
const LAST_EMAIL_KEY = "frontdesk:workspace:last-email";
/** Proves an earlier sign-in, so that wrong passwords of strangers do not delay this browser. */
const BROWSER_TOKEN_KEY_PREFIX = "frontdesk:workspace:browser-token";
const HTTP_UNAUTHORIZED = 401;

function browserTokenKey(site: string, email: string): string {
  return `${BROWSER_TOKEN_KEY_PREFIX}:${site}/${email.toLowerCase()}`;
}

/** A sign-in with a password that Frontdesk has generated. */
export interface FirstSignIn {
  token: string;
  email: string;
  password: string;
}

const readStoredToken = () => readStoredJson("localStorage", STAFF_TOKEN_KEY, decodeToken);

/** Notifies its listeners when the sign-in ends, and when another tab signs somebody in. */
export class StaffSession extends ObservableStore implements TokenSource {
  readonly baseUrl = getBaseUrl();
  /** See `token-extension.ts`. */
  readonly extendsItself = true;
  #token = readStoredToken();
  /** Why the person must sign in again. */
  endReason: "expired" | "otherTab" | undefined;

  constructor() {
    super();
    globalThis.addEventListener?.("storage", ({ key }) => {
      if (key === STAFF_TOKEN_KEY || key === null) this.#switchToken(readStoredToken(), "otherTab");
    });
  }

  get claims() {
    return readTokenClaims(this.currentToken ?? "");
  }

  /** Only the server decides whether the token has expired, because this clock may be wrong. */
  get isSignedIn(): boolean {
    return this.#token !== undefined;
  }

  /** The site in the page's address. */
  get siteFromAddress(): string | null {
    return new URLSearchParams(location.search).get("site");
  }

  /** The email address of the last sign-in in this browser. */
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

  /**
   * `site` may be empty. The token of a generated password is not stored, because the person must
   * first use it for `replaceGeneratedPassword`. Rejects with `HttpError`.
   */
  async signIn(site: string, email: string, password: string, code: string): Promise<Token> {
    const token = await this.requestToken(site, email, password, code);
    return token.passwordExpiresAt ? token : this.#rememberSignIn(site, email, token);
  }

  /** Signs in without storing the token. Rejects with `HttpError`. */
  requestToken(site: string, email: string, password: string, code: string): Promise<Token> {
    const browserToken = readStoredJson("localStorage", browserTokenKey(site, email), decodeString);
    const request = { site, email, password, code, browserToken };
    return callApi({ baseUrl: this.baseUrl }, "SignIn", request);
  }

  /** Rejects with `HttpError`. */
  async replaceGeneratedPassword(first: FirstSignIn, newPassword: string): Promise<void> {
    const access = { baseUrl: this.baseUrl, token: first.token };
    const request = { oldPassword: first.password, newPassword };
    this.#rememberSignIn("", first.email, await callApi(access, "ChangeOwnPassword", request));
  }

  /** Continues with a new sign-in of the same person. Ends the old one, and all copies of its token. */
  async replaceSignIn({ token, expiresAt }: Token): Promise<void> {
    const old = { baseUrl: this.baseUrl, token: await this.getToken() };
    this.storeToken(token, expiresAt);
    await callApi(old, "EndOwnSignIn", { signInId: "current" }).catch(() => undefined);
  }

  /** Like `replaceSignIn`, and shows the other site's workspace in all tabs. */
  async continueInOtherSite(token: Token): Promise<void> {
    await this.replaceSignIn(token);
    this.notifyChange();
  }

  /** Sets a password with the link of an invitation or a reset. Rejects with `HttpError`. */
  async signInWithLink(email: string, request: ApiRequest<"UsePasswordLink">): Promise<Token> {
    return this.#rememberSignIn(
      "",
      email,
      await callApi({ baseUrl: this.baseUrl }, "UsePasswordLink", request),
    );
  }

  /** Replaces the token, because all earlier ones end. Rejects with `HttpError`. */
  async changePassword(oldPassword: string, newPassword: string): Promise<void> {
    const token = await this.call("ChangeOwnPassword", { oldPassword, newPassword });
    this.#rememberSignIn("", this.lastEmail, token);
  }

  /** Replaces the token, as `changePassword` does. */
  async setUpTwoFactor(password: string, code: string): Promise<Token> {
    const token = await this.call("SetUpOwnTwoFactor", { password, code });
    return this.#rememberSignIn("", this.lastEmail, token);
  }

  #rememberSignIn(site: string, email: string, answer: Token): Token {
    const { token, expiresAt, browserToken } = answer;
    this.storeToken(token, expiresAt);
    writeStoredJson("localStorage", LAST_EMAIL_KEY, email);
    if (browserToken) writeStoredJson("localStorage", browserTokenKey(site, email), browserToken);
    return answer;
  }

  /** The browser forgets its token even if the server cannot be reached. */
  signOut(): void {
    this.call("EndOwnSignIn", { signInId: "current" }).catch(() => undefined);
    removeStoredKey("localStorage", STAFF_TOKEN_KEY);
    this.#switchToken(undefined, undefined);
  }

  /**
   * Ends the sign-in, unless there is a newer token by now. It leaves the storage alone, because
   * another tab may have changed the password, and be about to store its new token.
   */
  dropRejectedToken(token: string | undefined): void {
    if (token && token === this.currentToken) this.#switchToken(undefined, "expired");
  }

  #switchToken(token: Token | undefined, endReason: StaffSession["endReason"]): void {
    const before = this.claims;
    this.#token = token;
    const { sub, role } = this.claims;
    if (sub === before.sub && role === before.role) return;
    this.endReason = endReason;
    this.notifyChange();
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
    writeStoredJson("localStorage", STAFF_TOKEN_KEY, this.#token);
  }
}
