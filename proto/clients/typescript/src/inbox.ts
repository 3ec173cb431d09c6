// A customer's list of conversations.
//
// Pushes and pages travel separately, so a page can be older than a push that has overtaken it. The
// inbox therefore keeps the newer version of each row, remembers which rows a push has removed, and
// takes the total only from pushes. A snapshot replaces all of that, and the further pages are then
// loaded again.

import type { Chat } from "./chat.js";
import { readCustomerState } from "./chat-facts.js";
import type { ConversationSet, Watcher } from "./conversation-set.js";
import { Rejected } from "./errors.js";
import type { Frontdesk } from "./frontdesk.js";
import type { CustomerInbox, CustomerInboxRow } from "./generated/schema.js";
import type { InboxRow, InboxState } from "./inbox-types.js";
import { isVisitor } from "./messages.js";
import { Observable } from "./observable.js";
import { parseTimestampMs, restartTimer, type Timer } from "./times.js";

const MIN_RETRY_DELAY_MS = 1_000;
const EMPTY_INBOX: InboxState = { loaded: false, rows: [], unreadTotal: 0, hasMore: false };

/** All that is known since one snapshot. */
interface Listing {
  /** `undefined` marks a row that was removed. */
  rows: Map<string, CustomerInboxRow | undefined>;
  nextPageToken?: string | undefined;
  /** The end of the loaded pages. A pushed row behind it waits for its page, or the list would skip rows. */
  lastRow?: InboxRow | undefined;
  loading?: Promise<void> | undefined;
}

/** The customer's conversations with their unread counts. It stays current until `close`. */
export class Inbox extends Observable {
  readonly #set: ConversationSet<Chat>;
  readonly #pageSize: number;
  readonly #watcher: Watcher;
  #listing: Listing = { rows: new Map() };
  /** Rows from before a snapshot. They stay until their pages are back, so that the list does not jump. */
  #staleRows: readonly InboxRow[] = [];
  #hasFurtherPages = false;
  #state = EMPTY_INBOX;
  #retryTimer: Timer;

  /**
   * Create at most one for each client; a `FrontdeskApp` has its own. It does not make the client
   * connect. A page has 1–100 rows, by default 50.
   */
  constructor(desk: Frontdesk, { pageSize = 0 }: { pageSize?: number | undefined } = {}) {
    super();
    this.#set = desk.parts.set;
    this.#pageSize = pageSize;
    this.#watcher = {
      onWelcome: () => this.#watch(),
      onPush: ({ customerInbox }) => customerInbox && this.#applyPush(customerInbox),
      onUnload: () => this.#clear(),
    };
    this.#set.watchers.add(this.#watcher);
    this.#watch();
  }

  /** A snapshot. `subscribe` reports its changes. */
  get state(): InboxState {
    return this.#state;
  }

  /** Adds the next page to `state.rows`, if there is one. Waits for a connection. Rejects with `Rejected`. */
  async loadMore(): Promise<void> {
    const listing = this.#listing;
    if (!listing.nextPageToken) return;
    listing.loading ??= this.#loadPage(listing).finally(() => {
      listing.loading = undefined;
    });
    await listing.loading;
    // A snapshot has made that page useless.
    if (listing !== this.#listing) await this.loadMore();
  }

  /** Ends the updates and empties the list. */
  close(): void {
    if (!this.#set.watchers.delete(this.#watcher)) return;
    this.#set.client.sendRequest({ watchCustomerInbox: { enabled: false } }).catch(() => {});
    this.#clear();
  }

  #watch(): void {
    clearTimeout(this.#retryTimer);
    const watchCustomerInbox = { enabled: true, pageSize: this.#pageSize };
    this.#set.client.sendRequest({ watchCustomerInbox }).catch((error) => {
      // Without a connection, the next Welcome asks again.
      if (!(error instanceof Rejected && this.#set.watchers.has(this.#watcher))) return;
      const delayMs = error.retryAfterMs + MIN_RETRY_DELAY_MS * (1 + Math.random());
      if (error.retryable)
        this.#retryTimer = restartTimer(this.#retryTimer, () => this.#watch(), delayMs);
      this.#update({ error });
    });
  }

  #applyPush(push: CustomerInbox): void {
    if (push.isSnapshot) {
      this.#staleRows = this.#hasFurtherPages ? this.#state.rows : [];
      this.#listing = { rows: new Map() };
    }
    for (const id of push.removedIds ?? []) this.#listing.rows.set(id, undefined);
    this.#addRows(push, push.isSnapshot);
    this.#update({ loaded: true, error: undefined, unreadTotal: push.unreadTotal ?? 0 });
  }

  async #loadPage(listing: Listing): Promise<void> {
    const listCustomerInbox = { pageSize: this.#pageSize, pageToken: listing.nextPageToken };
    const { customerInbox = {} } = await this.#set.request({ listCustomerInbox });
    if (listing !== this.#listing) return;
    this.#hasFurtherPages = true;
    this.#addRows(customerInbox, true);
    this.#update({});
  }

  #addRows({ rows = [], nextPageToken }: CustomerInbox, isPage = false): void {
    const listing = this.#listing;
    for (const row of rows) {
      const known = listing.rows.get(row.conversationId);
      const isRemoved = isPage && !known && listing.rows.has(row.conversationId);
      if (!isRemoved && !(known && isNewer(known, row))) listing.rows.set(row.conversationId, row);
    }
    if (!isPage) return;

    const last = rows.at(-1);
    listing.nextPageToken = nextPageToken;
    if (last) listing.lastRow = readRow(last);
    this.#staleRows = this.#staleRows.filter((row) => this.#isBeyondPages(row));
    // This runs after the page that is being added has ended. If it fails, `loadMore` still works.
    if (this.#staleRows[0]) setTimeout(() => this.#staleRows[0] && this.loadMore().catch(() => {}));
  }

  #isBeyondPages(row: InboxRow): boolean {
    const { nextPageToken, lastRow } = this.#listing;
    return !!nextPageToken && !!lastRow && compareRows(row, lastRow) > 0;
  }

  #clear(): void {
    clearTimeout(this.#retryTimer);
    this.#listing = { rows: new Map() };
    this.#staleRows = [];
    this.#hasFurtherPages = false;
    this.#state = EMPTY_INBOX;
    this.notify();
  }

  #update(change: Partial<InboxState>): void {
    const shown = new Map(this.#staleRows.map((row) => [row.id, row]));
    for (const [id, known] of this.#listing.rows) {
      const row = known && readRow(known);
      if (!row) shown.delete(id);
      else if (shown.has(id) || !this.#isBeyondPages(row)) shown.set(id, row);
    }
    const rows = [...shown.values()].sort(compareRows);
    this.#state = { ...this.#state, ...change, rows, hasMore: !!this.#listing.nextPageToken };
    this.notify();
  }
}

function isNewer(one: CustomerInboxRow, other: CustomerInboxRow): boolean {
  const ahead = (one.headSeq ?? 0) - (other.headSeq ?? 0);
  return (ahead || (one.readSeq ?? 0) - (other.readSeq ?? 0)) > 0;
}

function compareRows(one: InboxRow, other: InboxRow): number {
  return other.timeMs - one.timeMs || Number(other.id > one.id) - Number(other.id < one.id);
}

function readRow(row: CustomerInboxRow): InboxRow {
  const { key = "", title = "", attributes = {}, unreadCount = 0, lastMessage } = row;
  const {
    seq = 0,
    at,
    by = {},
    text = "",
    hasFiles = false,
    isRemoved = false,
  } = lastMessage ?? {};
  return {
    id: row.conversationId,
    key,
    title,
    siteKey: row.siteKey ?? "",
    siteTitle: row.siteTitle ?? "",
    attributes,
    unread: unreadCount,
    timeMs: parseTimestampMs(row.sortedAt, 0),
    customerState: readCustomerState(row.customerState),
    lastMessage: lastMessage && {
      seq,
      timeMs: parseTimestampMs(at, 0),
      by,
      own: isVisitor(by),
      text,
      hasFiles,
      removed: isRemoved,
    },
  };
}
