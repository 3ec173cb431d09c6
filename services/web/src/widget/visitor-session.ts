// The visitor's identity and conversation, kept in the browser's storage across reloads.

import { HttpError } from "@frontdesk/client";
import { decodeToken } from "@frontdesk/client/decode";
import type { Token, TokenSource } from "@frontdesk/client/staff";
import { requestVisitorToken } from "../../../../proto/clients/typescript/dist/http/http-api";
import {
  getBrowserStorage,
  readStoredJson,
  removeStoredKey,
  writeStoredJson,
} from "../ui/browser-storage";
import {
  decodeStoredConversation,
  type StoredConversation,
  type WidgetConfig,
  widgetStorageKeys,
} from "./loader-contract";

/** A token is not used in its last 30 seconds, because the request also takes time. */
const MIN_REMAINING_TOKEN_LIFETIME_MS = 30_000;

export class VisitorSession implements TokenSource {
  readonly #config: WidgetConfig;
  readonly #storage = getBrowserStorage("localStorage");
  readonly #storageKeys: ReturnType<typeof widgetStorageKeys>;
  #token: Token | undefined;

  constructor(config: WidgetConfig) {
    this.#config = config;
    this.#storageKeys = widgetStorageKeys(config.siteKey);
    this.#token = readStoredJson(this.#storage, this.#storageKeys.token, decodeToken);
  }

  async getToken(): Promise<string> {
    const token = this.#token;
    if (token && Date.parse(token.expiresAt) - Date.now() > MIN_REMAINING_TOKEN_LIFETIME_MS)
      return token.token;
    return this.renewToken();
  }

  async renewToken(): Promise<string> {
    const { origin, siteKey } = this.#config;
    const previous = this.#token?.token;
    let newToken: Token;
    try {
      newToken = await requestVisitorToken(origin, { siteKey, previousToken: previous });
    } catch (error) {
      // The token is too old to be renewed. Continue as a new visitor.
      const isRefused =
        error instanceof HttpError && (error.status === 400 || error.status === 401);
      if (!isRefused || previous === undefined) throw error;
      newToken = await requestVisitorToken(origin, { siteKey });
    }
    this.storeToken(newToken.token, newToken.expiresAt);
    return newToken.token;
  }

  storeToken(token: string, expiresAt: string): void {
    this.#token = { token, expiresAt };
    writeStoredJson(this.#storage, this.#storageKeys.token, this.#token);
  }

  /** Deletes the visitor's identity. */
  deleteIdentity(): void {
    this.#token = undefined;
    removeStoredKey(this.#storage, this.#storageKeys.token);
    this.storedConversation = undefined;
  }

  get storedConversation(): StoredConversation | undefined {
    return readStoredJson(this.#storage, this.#storageKeys.conversation, decodeStoredConversation);
  }

  set storedConversation(storedConversation: StoredConversation | undefined) {
    if (storedConversation)
      writeStoredJson(this.#storage, this.#storageKeys.conversation, storedConversation);
    else removeStoredKey(this.#storage, this.#storageKeys.conversation);
  }
}
