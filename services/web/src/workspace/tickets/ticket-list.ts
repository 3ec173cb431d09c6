// Keeps one of the server's lists of conversations current, by polling.

import type { ApiRequest } from "@frontdesk/client/api";
import type { ConversationState } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import type { StaffStore } from "../store/staff-store";

const PAGE_SIZE = 100;
/** The server's lists follow a change within this time. */
const LIST_DELAY_MS = 1_000;

const QUERIES = {
  queue: { state: "LISTED_STATE_OPEN", assignee: "none", order: "LIST_ORDER_WAITING" },
  snoozed: { state: "LISTED_STATE_SNOOZED", order: "LIST_ORDER_WAKING" },
  due: { sla: "SLA_STATE_RUNNING", order: "LIST_ORDER_DUE" },
} satisfies Record<string, ApiRequest<"ListConversations">>;

type TicketView = keyof typeof QUERIES;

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
  const query = { ...(!store.isSupervisor && { assignee: "me" }), ...QUERIES[view] };
  let pageToken: string | undefined;
  for (let page = 0; page === 0 || (pageToken && page < pageCount); page += 1) {
    const request = { ...query, pageSize: PAGE_SIZE, ...(pageToken && { pageToken }) };
    const reply = await store.session.call("ListConversations", request).catch(() => undefined);
    if (!reply) return undefined;
    for (const state of reply.conversations ?? []) conversations.set(state.conversationId, state);
    pageToken = reply.nextPageToken;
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
      timer = setTimeout(poll, timer === undefined ? LIST_DELAY_MS : intervalMs);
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
