// The scrolling rows of a list, or the reason why it has none.

import { SearchXIcon } from "lucide-preact";
import { useLayoutEffect } from "preact/hooks";
import { useCurrentTime } from "../../../ui/observable-store";
import { EmptyState, LoadFailure, Loading } from "../../kit";
import { conversationHref } from "../../navigation/router";
import { getCustomerName } from "../../store/chat/customer-name";
import { ConversationRow } from "./conversation-row";
import type { ListQuery } from "./list-query";
import { t } from "./texts";
import type { ConversationList } from "./use-conversation-list";
import type { RowSelection } from "./use-selection";
import { useVirtualRows } from "./use-virtual-rows";
import type { InboxView } from "./views";

const CLOCK_INTERVAL_MS = 5_000;

interface ListRowsProps {
  view: InboxView;
  query: ListQuery;
  isFiltered: boolean;
  list: ConversationList;
  selection: RowSelection;
  currentId: string | undefined;
}

export function ListRows({ view, query, isFiltered, list, selection, currentId }: ListRowsProps) {
  useCurrentTime(CLOCK_INTERVAL_MS);
  const { pages, rows } = list;
  const { scroller, virtualizer, items } = useShownRows(list, currentId);
  return (
    <>
      <LoadFailure error={pages.error} reload={pages.reload} />
      <div ref={scroller} class="list-rows">
        <ul
          aria-label={view.title}
          style={{
            height: virtualizer ? `${virtualizer.getTotalSize()}px` : "auto",
            paddingTop: `${items[0]?.start ?? 0}px`,
          }}
        >
          {items.map(({ index }) => {
            const row = rows[index];
            if (!row) return null;
            const id = row.conversationId;
            return (
              <li
                key={id}
                ref={virtualizer?.measureElement ?? null}
                data-index={index}
                aria-posinset={index + 1}
                aria-setsize={list.count}
              >
                <ConversationRow
                  conversation={row}
                  href={conversationHref(id)}
                  isCurrent={id === currentId}
                  query={query}
                />
                {selection.isAllowed && (
                  <label class="row-tick">
                    <input
                      type="checkbox"
                      aria-label={t("selectRow", { name: getCustomerName(row.visitor) })}
                      checked={selection.rows.includes(row)}
                      onClick={(event) => selection.toggle(id, event.shiftKey)}
                    />
                  </label>
                )}
              </li>
            );
          })}
        </ul>
        {!pages.isComplete && !pages.error && <Loading rows={4} />}
        {pages.isComplete && rows.length === 0 && <NoRows view={view} isFiltered={isFiltered} />}
      </div>
    </>
  );
}

/** Loads the pages that are on the screen, and scrolls to the open conversation. */
function useShownRows({ pages, rows }: ConversationList, currentId = "") {
  const ids = rows.map((row) => row.conversationId);
  const { scroller, virtualizer, items } = useVirtualRows(ids);
  // The pages still have rows that were just resolved, and lack those of the agent's new chats.
  const shift = pages.rows.length - rows.length;
  const first = (items[0]?.index ?? 0) + Math.min(0, shift);
  const last = (items.at(-1)?.index ?? 0) + Math.max(0, shift);
  useLayoutEffect(() => {
    void pages.show({ first, last });
    return () => void pages.show(undefined);
  }, [pages, first, last]);
  useLayoutEffect(() => {
    if (!virtualizer || !ids.includes(currentId)) return;
    // Scrolling now would lay the page out before the new thread is complete.
    const frame = requestAnimationFrame(() => virtualizer.scrollToIndex(ids.indexOf(currentId)));
    return () => cancelAnimationFrame(frame);
  }, [currentId, ids.length > 0, virtualizer]);
  return { scroller, virtualizer, items };
}

function NoRows({ view, isFiltered }: Pick<ListRowsProps, "view" | "isFiltered">) {
  const title = !isFiltered && t.optional(`empty.${view.id}`);
  if (!title) return <EmptyState Icon={SearchXIcon} title={t("noMatch")} />;
  return (
    <EmptyState Icon={view.Icon} title={title}>
      {t.optional(`emptyHint.${view.id}`)}
    </EmptyState>
  );
}
