// The pushed lists and counts of the page Live.

import type { ConversationState } from "@frontdesk/client/staff";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { useStore } from "../../ui/observable-store";
import type { ListQuery } from "../inbox/list-query";
import { PagedList } from "../inbox/paged-list";
import type { ListWatcher } from "../store/incoming/inbox-watch";
import { useStaffStore } from "../store/use-workspace";

const PAGE_SIZE = 20;
const MAX_REFRESHED_ROWS = 100;
const SHORT_LIST_REFRESH_MS = 5_000;
const LONG_LIST_REFRESH_MS = 15_000;
const LISTS = {
  attention: { needsAttention: true },
  waiting: { phases: ["CONVERSATION_PHASE_WAITING", "CONVERSATION_PHASE_OFFERED"] },
  unanswered: { phases: ["CONVERSATION_PHASE_INBOX"] },
  due: {
    phases: ["CONVERSATION_PHASE_INBOX", "CONVERSATION_PHASE_SNOOZED"],
    sla: "SLA_STATE_RUNNING",
  },
  chatting: { phases: ["CONVERSATION_PHASE_ASSIGNED"] },
} satisfies Record<string, ListQuery>;

export function useLiveList(name: keyof typeof LISTS, filter: ListQuery) {
  const store = useStaffStore();
  const query = { ...LISTS[name], ...filter };
  const pages = useStore(
    useMemo(() => new PagedList(store, query), [store, JSON.stringify(query)]),
  );
  const [chosen, choose] = useState({ pages, page: 0 });
  const page = chosen.pages === pages ? chosen.page : 0;
  const first = page * PAGE_SIZE;
  const end = first + PAGE_SIZE;
  useLayoutEffect(() => {
    void pages.show({ first, last: end - 1 });
    return () => void pages.show(undefined);
  }, [pages, first]);

  const addLatestMessage = useLatestMessages(pages, query, end);
  // The answered conversations stand at the end of this order.
  const listed = pages.rows.filter((state) => name !== "unanswered" || state.waitingSince);
  const mayHaveMore = !pages.isComplete && listed.length === pages.rows.length;
  const isLoading = mayHaveMore && listed.length < end && !pages.error;
  return {
    name,
    page,
    isLoading,
    rows: listed.slice(first, end).map(addLatestMessage),
    total: pages.firstPage && (pages.firstPage.totalSize ?? 0),
    hasNextPage: listed.length > end || (mayHaveMore && listed.length > 0),
    error: pages.error,
    reload: pages.reload,
    turnTo: (next: number) => (isLoading && next > page) || choose({ pages, page: next }),
  };
}

/** A plain message in a live chat is pushed up to a minute late, so a timer asks for those. */
function useLatestMessages(pages: PagedList, query: ListQuery, pageSize: number) {
  const store = useStaffStore();
  const [latest, setLatest] = useState<ConversationState[]>();
  const intervalMs = pages.rows.length > PAGE_SIZE ? LONG_LIST_REFRESH_MS : SHORT_LIST_REFRESH_MS;
  useEffect(() => {
    if (pageSize > MAX_REFRESHED_ROWS) return;
    const timer = setInterval(async () => {
      const hasLiveChats = pages.rows.some(({ phase = "" }) =>
        /WAITING|OFFERED|ASSIGNED/.test(phase),
      );
      if (document.hidden || !hasLiveChats) return;
      const answer = await store
        .call("ListConversations", { ...query, pageSize })
        .catch(() => undefined);
      if (answer) setLatest(answer.conversations);
    }, intervalMs);
    return () => clearInterval(timer);
  }, [pages, pageSize, intervalMs]);

  return (row: ConversationState) => {
    const loaded = latest?.find(({ conversationId }) => conversationId === row.conversationId);
    return loaded && (loaded.headSeq ?? 0) > (row.headSeq ?? 0) ? loaded : row;
  };
}

export function useSnoozedCount(queue: string): number | undefined {
  const { inboxWatch } = useStaffStore();
  const [count, setCount] = useState<number>();
  useLayoutEffect(() => {
    const watcher: ListWatcher = {
      query: { phases: ["CONVERSATION_PHASE_SNOOZED"], queue, order: "LIST_ORDER_WAKING" },
      onChange: ({ totalSize = 0 }) => setCount(totalSize),
    };
    inboxWatch.watchRows(watcher, 1);
    return () => inboxWatch.watchRows(watcher, 0);
  }, [inboxWatch, queue]);
  return count;
}
