// The visitor's identity and token.
//
// Stored data belongs to the customer in the page's JWT, even if the server rejected that JWT. The
// session uses the data only after this page or an open tab has identified the same customer.

import type { TokenSource } from "./connection/chat-client-types.js";
import { HttpError } from "./errors.js";
import type { Identity } from "./frontdesk-types.js";
import { decodeToken } from "./generated/decoders.js";
import type { Token } from "./generated/schema.js";
import { openConversationLink, requestVisitorToken } from "./http/http-api.js";
import type { JsonStore } from "./storage.js";
import { parseTimestampMs, type Timer } from "./times.js";
import { VISITOR_KEY } from "./visitor-storage.js";
import { type Decoded, decodeString, messageDecoder } from "./wire/decoder.js";

export const decodeVisitor = messageDecoder({
  /** The claim `sub` of the page's JWT; absent for an anonymous visitor. */
  owner: decodeString,
  token: decodeToken,
});
export type Visitor = Decoded<typeof decodeVisitor>;

export interface VisitorSessionOptions {
  baseUrl: string;
  siteKey: string;
  conversationLink?: string | undefined;
  store: JsonStore;
  serverTimeMs(): number;
  /** The person has changed. Call `forget`, and delete everything. */
  onOtherPerson(): void;
  /** The customer's token has run out, and this page cannot get a JWT. */
  onUnconfirmed(): void;
  /** `previous` is the record that was replaced. */
  onVisitorChanged(previous: Visitor | undefined): void;
  onIdentityProblem(message: string): void;
}

const IDENTITY_TIMEOUT_MS = 10_000;
const MAX_EXPIRED_JWTS = 3;
/** A token is not used in its last moments, because the request also takes time. */
const MIN_TOKEN_LIFETIME_MS = 2_000;

export class VisitorSession implements TokenSource {
  readonly #options: VisitorSessionOptions;
  /** `undefined` while the storage holds a customer's data and no page has identified them. */
  visitor: Visitor | undefined;
  identity: Identity | undefined;
  /** A JWT that the server has not seen yet. */
  #freshJwt: string | undefined;
  #renewal: Promise<string> | undefined;
  /** The JWTs that the server has called expired since its last token. */
  #expiredJwts: (string | undefined)[] = [];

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

  /** Whether the storage still holds this person. Another tab may have replaced or deleted them. */
  isStored(): boolean {
    const stored = this.#readStored();
    return (
      !this.visitor ||
      (stored.owner === this.visitor.owner && subjectId(stored) === subjectId(this.visitor))
    );
  }

  /** After a change of person, a function knows the new one, but a JWT names the old one. */
  dropFixedJwt(): void {
    if (typeof this.identity !== "function") this.identity = undefined;
  }

  /**
   * Decides what to do with the record of another tab. `answer`: this tab has the better one.
   * `replace`: it is another customer, so everything must be dropped before `adopt`.
   */
  judgeShared(shared: Visitor, hasChat: boolean): "ignore" | "answer" | "replace" | "adopt" {
    const own = this.visitor ?? { owner: this.#readStored().owner };
    // Without a JWT, this tab could not renew a customer's token that has run out.
    if (!this.visitor?.owner && shared.token?.customer && !this.#isValid(shared.token))
      return "ignore";
    if (own.owner !== shared.owner)
      return !own.owner ? "adopt" : shared.owner ? "replace" : "ignore";
    if (!own.token || !shared.token) return "adopt";
    if (own.token.customer && !shared.token.customer) return "answer";
    // Two new tabs may each get a token. The one with a chat or a customer wins.
    if (subjectId(own) !== subjectId(shared))
      return hasChat || shared.token.customer ? "adopt" : "ignore";
    return Date.parse(own.token.expiresAt) > Date.parse(shared.token.expiresAt)
      ? "answer"
      : "adopt";
  }

  adopt(shared: Visitor): void {
    if (shared.owner !== this.visitor?.owner) this.dropFixedJwt();
    // A token that this tab is still fetching would replace the shared one.
    if (shared.token) this.#renewal = undefined;
    this.setVisitor({
      ...shared,
      token: shared.token ?? (this.visitor ?? this.#readStored()).token,
    });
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
    // An anonymous visitor can chat while the shop does not answer. A customer must wait for it.
    const jwt = await (this.#freshJwt ??
      this.#askIdentity().catch((error) => {
        if (this.visitor?.token?.customer) throw error;
        return undefined;
      }));
    const customerToken = () => (this.visitor?.token?.customer ? this.visitor.token : undefined);
    const needsCall = isCurrent() && (jwt || !customerToken());
    const token = needsCall ? await this.#callServer(jwt, !customerToken()) : undefined;
    // The person may have changed in the meantime. The client then tries again.
    if (!isCurrent()) throw new HttpError(0);
    this.#freshJwt = undefined;
    this.#expiredJwts = [];
    if (token) {
      if (!this.visitor) this.#options.onOtherPerson();
      this.setVisitor({ owner: this.visitor?.owner, token });
      return token.token;
    }
    // This page has no valid JWT. Another tab may have one, and shares each new token.
    const shared = customerToken();
    if (shared && this.#isValid(shared)) return shared.token;
    if (jwt) this.#options.onOtherPerson();
    else this.#options.onUnconfirmed();
    throw new HttpError(0);
  }

  /** Resolves with `undefined` if the JWT is rejected and no anonymous token is wanted. */
  async #callServer(
    identityToken: string | undefined,
    acceptsAnonymous: boolean,
  ): Promise<Token | undefined> {
    const { baseUrl, siteKey, conversationLink, onIdentityProblem } = this.#options;
    if (conversationLink) return (await openConversationLink(baseUrl, conversationLink)).token;
    const previousToken = this.visitor?.token?.token;
    try {
      return await requestVisitorToken(baseUrl, { siteKey, identityToken, previousToken });
    } catch (error) {
      const { reason, message, status } = error as HttpError;
      if (reason === "identity_expired" && this.#mayGetNewerJwt(identityToken))
        throw new HttpError(0);
      if (identityToken && reason.startsWith("identity_")) {
        onIdentityProblem(`the JWT was rejected (${reason}): ${message}`);
        return acceptsAnonymous ? this.#callServer(undefined, true) : undefined;
      }
      if (!previousToken || (status !== 400 && status !== 401)) throw error;
      // The previous token is too old to be renewed. Continue as a new visitor.
      return requestVisitorToken(baseUrl, { siteKey, identityToken });
    }
  }

  /** A JWT can expire on its way, for example while a laptop sleeps. That must not end the chat. */
  #mayGetNewerJwt(expiredJwt: string | undefined): boolean {
    this.#freshJwt = undefined;
    const isNew = !this.#expiredJwts.includes(expiredJwt);
    return (
      typeof this.identity === "function" &&
      isNew &&
      this.#expiredJwts.push(expiredJwt) <= MAX_EXPIRED_JWTS
    );
  }
}

function subjectId(visitor: Visitor): string | undefined {
  return visitor.token?.subject?.id;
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
