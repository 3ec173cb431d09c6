// One list of the page Live. It shows one page at a time.

import type { ConversationState } from "@frontdesk/client/staff";
import { ChevronLeftIcon, ChevronRightIcon } from "lucide-preact";
import { Card, IconButton, LoadFailure, Loading } from "../../kit";
import { LiveRow } from "./live-row";
import { t } from "./texts";
import type { useLiveList } from "./use-live-list";

interface SectionProps {
  list: ReturnType<typeof useLiveList>;
  shownAbove?: ConversationState[];
}

export function ConversationSection({ list, shownAbove = [] }: SectionProps) {
  const { name, page, hasNextPage, turnTo } = list;
  const idsAbove = new Set(shownAbove.map((state) => state.conversationId));
  const rows = list.rows.filter((state) => !idsAbove.has(state.conversationId));
  const countAbove = list.rows.length - rows.length;
  const hasPages = hasNextPage || page > 0;
  const isEmpty = list.total !== undefined && list.rows.length === 0 && !hasPages;
  const actions = (
    <>
      {isEmpty && <span class="muted">{t(`empty.${name}`)}</span>}
      {countAbove > 0 && <span class="caption">{t("shownAbove", { value: countAbove })}</span>}
      {hasPages && (
        <>
          <IconButton
            label={t("previousPage")}
            Icon={ChevronLeftIcon}
            disabled={page === 0}
            onClick={() => turnTo(page - 1)}
          />
          <span class="caption">{t("page", { value: page + 1 })}</span>
          <IconButton
            label={t("nextPage")}
            Icon={ChevronRightIcon}
            disabled={!hasNextPage}
            onClick={() => turnTo(page + 1)}
          />
        </>
      )}
    </>
  );
  return (
    <Card title={t(`list.${name}`)} actions={actions}>
      <LoadFailure {...list} />
      {list.isLoading && list.total === undefined && <Loading rows={1} />}
      {rows.length > 0 && (
        <ul class="figure-rows" aria-label={t(`list.${name}`)} aria-busy={list.isLoading}>
          {rows.map((state) => (
            <LiveRow key={state.conversationId} state={state} onChange={list.reload} />
          ))}
        </ul>
      )}
    </Card>
  );
}
