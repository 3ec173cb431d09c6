// Keeps one of the server's lists of tickets current. The server does not push them, so this polls.

import type { ConversationState, TicketView } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import type { StaffStore } from "../store/staff-store";

const PAGE_SIZE = 100;

export interface TicketPages {
  conversations: ConversationState[];
  hasMore: boolean;
}

export interface PolledTickets {
  /** Undefined until the first answer. A failed request keeps the previous list. */
  list: TicketPages | undefined;
  hasFailed: boolean;
  loadMore(): void;
}

/** Undefined if any request fails. */
export async function loadTicketPages(
  store: StaffStore,
  view: TicketView,
  pageCount: number,
): Promise<TicketPages | undefined> {
  // A ticket may move to the next page between two requests.
  const conversations = new Map<string, ConversationState>();
  let pageToken: string | undefined;
  for (let page = 0; page === 0 || (pageToken && page < pageCount); page += 1) {
    const listTickets = { view, limit: PAGE_SIZE, ...(pageToken && { pageToken }) };
    const reply = await store.actions.sendOrIgnoreError({ listTickets });
    if (!reply) return undefined;
    for (const state of reply.ticketList?.conversations ?? [])
      conversations.set(state.conversationId, state);
    pageToken = reply.ticketList?.nextPageToken;
  }
  return { conversations: [...conversations.values()], hasMore: Boolean(pageToken) };
}

/** Also loads the list at once after a reconnect, and whenever `changeKey` changes. */
export function useTicketList(
  store: StaffStore,
  view: TicketView,
  intervalMs: number,
  changeKey = "",
): PolledTickets {
  const [list, setList] = useState<TicketPages>();
  const [hasFailed, setFailed] = useState(false);
  const [pageCount, setPageCount] = useState(1);
  useEffect(() => {
    if (!store.welcome) return;
    let isStopped = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const poll = async () => {
      if (document.visibilityState === "visible") {
        const loaded = await loadTicketPages(store, view, pageCount);
        if (isStopped) return;
        if (loaded) setList(loaded);
        setFailed(!loaded);
      }
      timer = setTimeout(poll, intervalMs);
    };
    void poll();
    return () => {
      isStopped = true;
      clearTimeout(timer);
    };
  }, [store, store.welcome, view, intervalMs, changeKey, pageCount]);
  return { list, hasFailed, loadMore: () => setPageCount(pageCount + 1) };
}

/** "7", or "100+" if the server has more. */
export function ticketCountText(count: number, hasMore: boolean): string {
  return hasMore ? `${count}+` : `${count}`;
}
