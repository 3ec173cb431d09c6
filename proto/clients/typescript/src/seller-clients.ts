// The connections of a buyer's app to the sites of her sellers.
//
// A token belongs to one site, so each seller needs a client of its own. It exists only while a thread
// is open there or a message is unsent. Its data lies in the app's storage, so a sign-out deletes it.

import { OUTBOX_KEY } from "./connection/outbox-store.js";
import type { Frontdesk } from "./frontdesk.js";
import type { JsonStore, KeyValueStorage } from "./storage.js";
import { restartTimer, type Timer } from "./times.js";
import { storagePrefix, VISITOR_KEY } from "./visitor-storage.js";
import { decodeString, listDecoder } from "./wire/decoder.js";

/** Stores the keys of the sites that have data, because a storage cannot list its keys. */
const SELLERS_KEY = "sellers";
/** An idle client stays this long, because a buyer often opens the same thread again. */
const CHECK_INTERVAL_MS = 30_000;

export class SellerClients<Client extends Frontdesk> {
  readonly #store: JsonStore;
  readonly #createClient: (siteKey: string, storage: KeyValueStorage) => Client;
  readonly #clients = new Map<string, Client>();
  #timer: Timer;

  constructor(
    store: JsonStore,
    createClient: (siteKey: string, storage: KeyValueStorage) => Client,
  ) {
    this.#store = store;
    this.#createClient = createClient;
  }

  open(siteKey: string): Client {
    const client =
      this.#clients.get(siteKey) ?? this.#createClient(siteKey, this.#createStorage(siteKey));
    this.#clients.set(siteKey, client);
    this.#checkLater();
    return client;
  }

  /** Sends the messages that an earlier run of the app has left behind. */
  resumeUnsent(): void {
    for (const siteKey of this.#storedSites) {
      if (this.#hasStoredOutbox(siteKey)) this.open(siteKey).connect();
      else if (!this.#clients.has(siteKey)) this.#deleteData(siteKey);
    }
  }

  /** Keeps the stored data. */
  closeAll(): void {
    clearTimeout(this.#timer);
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  forgetAll(): void {
    this.closeAll();
    for (const siteKey of this.#storedSites) this.#deleteData(siteKey);
  }

  #checkLater(): void {
    this.#timer = restartTimer(this.#timer, () => this.#checkClients(), CHECK_INTERVAL_MS);
  }

  #checkClients(): void {
    for (const [siteKey, client] of this.#clients) {
      if (!isInUse(client)) this.#close(siteKey, client);
      // The operator may have resumed the site, and the app cannot reach this client to connect it.
      else if (client.state.connection === "stopped") client.connect();
    }
    if (this.#clients.size > 0) this.#checkLater();
  }

  #close(siteKey: string, client: Client): void {
    client.close();
    this.#clients.delete(siteKey);
    // Another tab may have unsent messages there.
    if (!this.#hasStoredOutbox(siteKey)) this.#deleteData(siteKey);
  }

  #createStorage(siteKey: string): KeyValueStorage {
    return {
      get: (key) => this.#store.read(key, decodeString),
      set: (key, value) => {
        this.#store.write(SELLERS_KEY, [...new Set([...this.#storedSites, siteKey])]);
        this.#store.write(key, value);
      },
      delete: (key) => this.#store.write(key, undefined),
    };
  }

  get #storedSites(): string[] {
    return this.#store.read(SELLERS_KEY, listDecoder(decodeString)) ?? [];
  }

  #hasStoredOutbox(siteKey: string): boolean {
    return !!this.#store.read(storagePrefix(siteKey) + OUTBOX_KEY, decodeString);
  }

  #deleteData(siteKey: string): void {
    for (const name of [VISITOR_KEY, OUTBOX_KEY])
      this.#store.write(storagePrefix(siteKey) + name, undefined);
    const others = this.#storedSites.filter((key) => key !== siteKey);
    this.#store.write(SELLERS_KEY, others[0] && others);
  }
}

function isInUse({ parts: { set }, state }: Frontdesk): boolean {
  const hasUnsent = set.client.outbox.entries.some((entry) => entry.status !== "sent");
  return !state.ready || set.threads.size > 0 || hasUnsent;
}
