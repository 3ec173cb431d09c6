// The visitor's identity and token.
//
// Stored data belongs to the customer whom the page named, whether the server accepted the JWT or
// not. The session uses that data only after this page or an open tab has named the same customer.

import type { TokenSource } from "./connection/chat-client-types.js";
import { HttpError, type Refused } from "./errors.js";
import type { Identity } from "./frontdesk-types.js";
import { requestVisitorToken } from "./http/http-api.js";
import type { JsonStore } from "./storage.js";
import { parseTimestampMs, type Timer } from "./times.js";
import { VISITOR_KEY } from "./visitor-storage.js";
import { type Decoded, decodeString, messageDecoder } from "./wire/decoder.js";
import { decodeToken, type Token } from "./wire/frame-decoders.js";

export const decodeVisitor = messageDecoder({
  /** The claim `sub` of the page's JWT; absent for an anonymous visitor. */
  owner: decodeString,
  token: decodeToken,
});
export type Visitor = Decoded<typeof decodeVisitor>;

export interface VisitorSessionOptions {
  baseUrl: string;
  siteKey: string;
  store: JsonStore;
  serverTimeMs(): number;
  /** The person has changed. Call `forget`, and delete everything. */
  onOtherPerson(): void;
  /** `previous` is the record that was replaced. */
  onVisitorChanged(previous: Visitor | undefined): void;
  onIdentityProblem(message: string): void;
}

const IDENTITY_TIMEOUT_MS = 10_000;
/** A token is not used in its last moments, because the request also takes time. */
const MIN_TOKEN_LIFETIME_MS = 2_000;

export class VisitorSession implements TokenSource {
  readonly #options: VisitorSessionOptions;
  /** `undefined` while the storage holds the data of a customer whom nobody has named. */
  visitor: Visitor | undefined;
  identity: Identity | undefined;
  /** A JWT that the server has not seen yet. */
  #freshJwt: string | undefined;
  #renewal: Promise<string> | undefined;

  constructor(options: VisitorSessionOptions) {
    this.#options = options;
  }

  /** Finds out who is signed in, and loads that person's record. Never rejects. */
  async identify(identity: Identity | undefined): Promise<void> {
    this.identity = identity;
    this.#renewal = this.#freshJwt = undefined;
    const jwt = await this.#askIdentity().catch(() => undefined);
    if (identity !== this.identity) return;
    const stored = this.#readStored();
    if (!this.visitor && !stored.owner) this.setVisitor(stored, false);
    // A valid token of the same customer saves a call.
    if (!this.visitor?.token?.customer) this.#freshJwt = jwt;
  }

  /** Whether the token must be replaced before the server knows the customer. */
  get hasFreshJwt(): boolean {
    return !!this.#freshJwt;
  }

  setVisitor(visitor: Visitor, isStored = true): void {
    const previous = this.visitor;
    this.visitor = visitor;
    if (isStored) this.#options.store.write(VISITOR_KEY, visitor);
    this.#options.onVisitorChanged(previous);
  }

  forget(): void {
    this.visitor = {};
    this.#renewal = this.#freshJwt = undefined;
  }

  /** Whether another tab has replaced or deleted the customer's data. */
  isOutdated(): boolean {
    return !!this.visitor?.token && this.#readStored().owner !== this.visitor.owner;
  }

  async getToken(): Promise<string> {
    const token = this.visitor?.token;
    return token && this.#isValid(token) && !this.#freshJwt ? token.token : this.renewToken();
  }

  renewToken(): Promise<string> {
    if (this.#renewal) return this.#renewal;
    const isCurrent = () => this.#renewal === renewal;
    const renewal: Promise<string> = this.#requestToken(isCurrent).finally(() => {
      if (isCurrent()) this.#renewal = undefined;
    });
    this.#renewal = renewal;
    return renewal;
  }

  storeToken(token: string, expiresAt: string): void {
    this.setVisitor({ ...this.visitor, token: { ...this.visitor?.token, token, expiresAt } });
  }

  #isValid({ expiresAt }: Token): boolean {
    return parseTimestampMs(expiresAt, 0) - this.#options.serverTimeMs() > MIN_TOKEN_LIFETIME_MS;
  }

  #readStored(): Visitor {
    return this.#options.store.read(VISITOR_KEY, decodeVisitor) ?? {};
  }

  /** Returns the page's JWT, after dropping the data of any other customer. */
  async #askIdentity(): Promise<string | undefined> {
    const { identity } = this;
    if (identity === undefined) return undefined;
    const jwt = await callIdentity(identity).catch((error) => {
      this.#options.onIdentityProblem(`cannot get the customer's JWT: ${error}`);
      throw new HttpError(0);
    });
    if (identity !== this.identity) throw new HttpError(0);
    const owner = jwt && readJwtSubject(jwt);
    const known = this.visitor ?? this.#readStored();
    if (known.owner && known.owner !== owner) {
      this.#options.onOtherPerson();
      this.setVisitor({ owner }, !!owner);
    } else if (!this.visitor || known.owner !== owner)
      this.setVisitor({ ...known, owner }, !!owner);
    return jwt;
  }

  async #requestToken(isCurrent: () => boolean): Promise<string> {
    const { baseUrl, siteKey, onIdentityProblem } = this.#options;
    let identityToken = this.#freshJwt;
    // An anonymous visitor can chat while the shop does not answer. A customer must wait for it.
    identityToken ??= await this.#askIdentity().catch((error) => {
      if (this.visitor?.token?.customer) throw error;
      return undefined;
    });
    const previous = this.visitor?.token;
    // Another tab has the JWT, and shares each new token.
    if (previous?.customer && this.identity === undefined && this.#isValid(previous))
      return previous.token;
    const request = { siteKey, previousToken: previous?.token };
    const token = await requestVisitorToken(baseUrl, { ...request, identityToken })
      .catch((error: Refused) => {
        if (!error.reason.startsWith("identity_")) throw error;
        onIdentityProblem(`the JWT was refused (${error.reason}): ${error.message}`);
        identityToken = undefined;
        return requestVisitorToken(baseUrl, request);
      })
      .catch((error: HttpError) => {
        // The previous token is too old to be renewed. Continue as a new visitor.
        if (!previous || (error.status !== 400 && error.status !== 401)) throw error;
        return requestVisitorToken(baseUrl, { siteKey, identityToken });
      });
    // The token may be that of a person who has logged out in the meantime.
    if (!isCurrent()) throw new HttpError(0);
    this.#freshJwt = undefined;
    const owner = this.identity === undefined && !token.customer ? undefined : this.visitor?.owner;
    if (!this.visitor || (previous?.customer && !token.customer)) this.#options.onOtherPerson();
    this.setVisitor({ owner, token });
    return token.token;
  }
}

async function callIdentity(identity: Identity): Promise<string | undefined> {
  let timer: Timer;
  const timeout = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(reject, IDENTITY_TIMEOUT_MS, "no answer");
  });
  try {
    const jwt = await Promise.race([
      typeof identity === "function" ? identity() : identity,
      timeout,
    ]);
    return jwt?.trim() || undefined;
  } finally {
    clearTimeout(timer);
  }
}

/** Only compared with other results. The server checks the signature. */
function readJwtSubject(jwt: string): string {
  try {
    const claims = (jwt.split(".")[1] ?? "").replaceAll("-", "+").replaceAll("_", "/");
    // Digits stay text, because two large numbers can be equal after rounding.
    const json = atob(claims).replace(/("sub"\s*:\s*)(\d+)/g, '$1"$2"');
    return `${JSON.parse(json).sub}`;
  } catch {
    return jwt.slice(-32);
  }
}
