// The pages of one list. It loads only those on the screen, so a change costs one or two calls
// however far the reader has scrolled.

import type { ApiResponse } from "@frontdesk/client/api";
import type { ConversationState } from "@frontdesk/client/staff";
import { ObservableStore } from "../../ui/observable-store";
import { serialTask } from "../store/serial-task";

/** The next page is loaded this many rows before it shows. */
const ROWS_AHEAD = 15;

type ListPage = ApiResponse<"ListConversations">;

export class PagedList extends ObservableStore {
  readonly #loadPage: (pageToken: string) => Promise<ListPage>;
  readonly #pages: (ListPage & { version: number })[] = [];
  /** A page of an earlier version is out of date. */
  #version = 0;
  #shown: { first: number; last: number } | undefined;
  rows: ConversationState[] = [];
  error: unknown;

  constructor(loadPage: (pageToken: string) => Promise<ListPage>) {
    super();
    this.#loadPage = loadPage;
  }

  get firstPage(): ListPage | undefined {
    return this.#pages[0];
  }

  get isComplete(): boolean {
    return this.#pages.length > 0 && !this.#pages.at(-1)?.nextPageToken;
  }

  /** Names the indexes of the rows on the screen. Without them, the list stops loading. */
  show(range: { first: number; last: number } | undefined): Promise<void> {
    this.#shown = range;
    return this.#loadShownPages();
  }

  readonly reload = (): Promise<void> => {
    this.#version += 1;
    return this.#loadShownPages();
  };

  readonly #loadShownPages = serialTask(async () => {
    // A list that appears is shown and reloaded in one step, which needs only one call.
    await Promise.resolve();
    const version = this.#version;
    try {
      for (
        let index = 0, start = 0;
        this.#shown && start <= this.#shown.last + ROWS_AHEAD;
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
    const page = await this.#loadPage(this.#pages[index - 1]?.nextPageToken ?? "");
    const [old, next] = this.#pages.slice(index);
    // Rows have crossed the border between the two pages.
    if (next && page.nextPageToken !== old?.nextPageToken) next.version = -1;
    this.#pages.splice(index, page.nextPageToken ? 1 : Infinity, { ...page, version });
    const newest = new Map<string, ConversationState>();
    for (const row of this.#pages.flatMap((one) => one.conversations ?? []))
      if ((row.headSeq ?? 0) > (newest.get(row.conversationId)?.headSeq ?? -1))
        newest.set(row.conversationId, row);
    this.rows = [...newest.values()];
    this.error = undefined;
    this.notifyChange();
  }
}
