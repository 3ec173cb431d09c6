// The rows of one list. The server pushes the first unresolved ones. Calls load all others, but only
// the pages on the screen, and at a pace that does not grow with the site.

import { type ApiResponse, HttpError } from "@frontdesk/client/api";
import type { ConversationState, PushedList } from "@frontdesk/client/staff";
import { ObservableStore } from "../../../ui/observable-store";
import type { ListWatcher } from "../../store/incoming/inbox-watch";
import { pacedTask, serialTask } from "../../store/serial-task";
import type { StaffStore } from "../../store/staff-store";
import { type ListQuery, mayListResolved } from "./list-query";

/** The next page is loaded this many rows before it shows. */
const ROWS_AHEAD = 15;
const PAGE_ROWS = 50;
/** The limit of WatchedList.size. */
const MAX_PUSHED_ROWS = 500;

type ListPage = ApiResponse<"ListConversations">;

export class PagedList extends ObservableStore {
  readonly #store: StaffStore;
  readonly #query: ListQuery;
  readonly #watcher: ListWatcher;
  /** The pushed rows are the first page. Otherwise they only correct the loaded pages. */
  readonly #beginsWithPushedRows: boolean;
  readonly #pages: (ListPage & { version: number })[] = [];
  #pushed: PushedList | undefined;
  #watchedSize = 0;
  /** A page of an earlier version is out of date. */
  #version = 0;
  #shown: { first: number; last: number } | undefined;
  rows: ConversationState[] = [];
  error: unknown;

  constructor(store: StaffStore, query: ListQuery) {
    super();
    const { customerId, ...watchedQuery } = query;
    this.#store = store;
    this.#query = query;
    this.#beginsWithPushedRows = !customerId && !mayListResolved(query);
    this.#watcher = {
      query: watchedQuery,
      onChange: (list) => this.#showPushedRows(list),
      // No push follows a change behind the watched rows.
      onHeartbeat: () => this.#pushed?.nextPageToken && this.#reloadIfLoaded(),
    };
  }

  get firstPage(): ListPage | undefined {
    return this.#pages[0];
  }

  get isComplete(): boolean {
    return this.#pages.length > 0 && !this.#pages.at(-1)?.nextPageToken;
  }

  /** Names the indexes of the rows on the screen. Without them, the list stops following changes. */
  async show(range: { first: number; last: number } | undefined): Promise<void> {
    this.#shown = range;
    // Scrolling hides and shows the list in one step.
    await Promise.resolve();
    this.#watchShownRows();
    await this.#loadShownPages();
  }

  readonly reload = (): Promise<void> => {
    this.#version += 1;
    return this.#loadShownPages();
  };

  readonly #reloadSoon = pacedTask(this.reload);

  #reloadIfLoaded(): void {
    if (!this.#beginsWithPushedRows || this.#pages.length > 1) void this.#reloadSoon();
    else void this.#loadShownPages();
  }

  /** The watched rows only grow while the list shows, so that the scroll position holds. */
  #watchShownRows(): void {
    if (this.#shown) {
      const needed = Math.ceil((this.#shown.last + ROWS_AHEAD + 1) / PAGE_ROWS) * PAGE_ROWS;
      this.#watchedSize = Math.min(MAX_PUSHED_ROWS, Math.max(this.#watchedSize, needed));
    } else {
      this.#watchedSize = 0;
      this.#pushed = undefined;
      this.#version += 1;
    }
    this.#store.inboxWatch.watchRows(this.#watcher, this.#watchedSize);
  }

  #showPushedRows(list: PushedList): void {
    this.#pushed = list;
    if (this.#beginsWithPushedRows) {
      const { totalSize, nextPageToken } = list;
      const conversations = list.rows.map((row) => row.conversation);
      const page = { conversations, totalSize, nextPageToken, version: Infinity };
      this.#pages.splice(0, this.#needsCalls() ? 1 : Infinity, page);
      this.error = list.error ? new HttpError(400) : undefined;
    }
    this.#collectRows();

    if (list.reloadResolved) void this.reload();
    else this.#reloadIfLoaded();
  }

  #needsCalls(): boolean {
    if (!this.#beginsWithPushedRows) return true;
    const { rows = [], nextPageToken } = this.#pushed ?? {};
    return Boolean(nextPageToken) && rows.length > MAX_PUSHED_ROWS - PAGE_ROWS;
  }

  readonly #loadShownPages = serialTask(async () => {
    const version = this.#version;
    try {
      for (
        let index = 0, start = 0;
        this.#needsCalls() && this.#shown && start <= this.#shown.last + ROWS_AHEAD;
        index++
      ) {
        const end = () => start + (this.#pages[index]?.conversations?.length ?? 0);
        const known = this.#pages[index];
        if (!known || (known.version < version && end() >= this.#shown.first))
          await this.#replacePage(index, version);
        if (!this.#pages[index]?.nextPageToken) break;
        start = end();
      }
    } catch (error) {
      this.error = error;
      this.notifyChange();
    }
  });

  async #replacePage(index: number, version: number): Promise<void> {
    const pageToken = this.#pages[index - 1]?.nextPageToken ?? "";
    const page = await this.#store.call("ListConversations", { ...this.#query, pageToken });
    // A push has shortened the list meanwhile.
    if (!this.#needsCalls() || index > this.#pages.length) return;

    const [old, next] = this.#pages.slice(index);
    // Rows have crossed the border between the two pages.
    if (next && page.nextPageToken !== old?.nextPageToken) next.version = -1;
    this.#pages.splice(index, page.nextPageToken ? 1 : Infinity, { ...page, version });
    this.error = undefined;
    this.#collectRows();
  }

  #collectRows(): void {
    const paged = this.#pages.flatMap((page) => page.conversations ?? []);
    const corrections = this.#findCorrections(paged.at(-1));
    const newest = new Map<string, ConversationState>();
    for (const row of [...paged, ...corrections])
      if ((row.headSeq ?? 0) > (newest.get(row.conversationId)?.headSeq ?? -1))
        newest.set(row.conversationId, row);

    this.rows = [...newest.values()];
    // A list with resolved conversations has only this order.
    if (corrections.length > 0) this.rows.sort((a, b) => startedAtMs(b) - startedAtMs(a));
    this.notifyChange();
  }

  /** The pushed rows that belong among the loaded ones. */
  #findCorrections(lastLoaded: ConversationState | undefined): ConversationState[] {
    if (this.#beginsWithPushedRows || this.#query.customerId) return [];
    const rows = this.#pushed?.rows.map((row) => row.conversation) ?? [];
    return rows.filter(
      (row) => this.isComplete || (lastLoaded && startedAtMs(row) >= startedAtMs(lastLoaded)),
    );
  }
}

function startedAtMs({ startedAt = "" }: ConversationState): number {
  return Date.parse(startedAt);
}
