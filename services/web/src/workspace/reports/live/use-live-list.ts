// The pushed lists and counts of the page Live.

import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { useStore } from "../../../ui/observable-store";
import type { ListQuery } from "../../conversations/inbox/list-query";
import { PagedList } from "../../conversations/inbox/paged-list";
import type { ListWatcher } from "../../store/incoming/inbox-watch";
import { useStaffStore } from "../../store/use-workspace";

const PAGE_SIZE = 20;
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

  // The answered conversations stand at the end of this order.
  const listed = pages.rows.filter((state) => name !== "unanswered" || state.waitingSince);
  const mayHaveMore = !pages.isComplete && listed.length === pages.rows.length;
  const isLoading = mayHaveMore && listed.length < end && !pages.error;
  return {
    name,
    page,
    isLoading,
    rows: listed.slice(first, end),
    total: pages.firstPage && (pages.firstPage.totalSize ?? 0),
    hasNextPage: listed.length > end || (mayHaveMore && listed.length > 0),
    error: pages.error,
    reload: pages.reload,
    turnTo: (next: number) => (isLoading && next > page) || choose({ pages, page: next }),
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
