// One list of the page Live. It shows one page at a time, so it costs the same at any length.

import type { ApiRequest } from "@frontdesk/client/api";
import type { ConversationState } from "@frontdesk/client/staff";
import { ChevronLeftIcon, ChevronRightIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { Card, IconButton, LoadFailure, Loading } from "../kit";
import { useQuery, useStaffStore } from "../store/use-workspace";
import { LiveRow } from "./live-row";
import { t } from "./texts";

type ListRequest = ApiRequest<"ListConversations">;

const PAGE_SIZE = 20;
/** The server announces no change of the lists for a plain message in a live chat. */
const REFRESH_INTERVAL_MS = 5_000;
const LISTS = {
  attention: { needsAttention: true },
  waiting: { phases: ["CONVERSATION_PHASE_WAITING", "CONVERSATION_PHASE_OFFERED"] },
  unanswered: { phases: ["CONVERSATION_PHASE_INBOX"] },
  due: {
    phases: ["CONVERSATION_PHASE_INBOX", "CONVERSATION_PHASE_SNOOZED"],
    sla: "SLA_STATE_RUNNING",
  },
  chatting: { phases: ["CONVERSATION_PHASE_ASSIGNED"] },
} satisfies Record<string, ListRequest>;

export function useLiveList(name: keyof typeof LISTS, filter: ListRequest) {
  const store = useStaffStore();
  const key = JSON.stringify([name, filter]);
  const [paging, setPaging] = useState({ key, tokens: [] as string[] });
  const tokens = paging.key === key ? paging.tokens : [];
  const request = { ...LISTS[name], ...filter, pageSize: PAGE_SIZE };
  const options = { deps: [store.inboxChangedAt], intervalMs: REFRESH_INTERVAL_MS };
  // Only the first page has the count, so it stays current behind a later one.
  const first = useQuery("ListConversations", request, options);
  const later = useQuery(
    "ListConversations",
    tokens[0] ? { ...request, pageToken: tokens.at(-1) } : undefined,
    options,
  );
  const page = tokens[0] ? later : first;
  const { conversations = [], nextPageToken } = page.data ?? first.data ?? {};
  // The answered conversations stand at the end of this order.
  const rows = conversations.filter((state) => name !== "unanswered" || state.waitingSince);
  return {
    ...page,
    name,
    rows,
    total: first.data && (first.data.totalSize ?? 0),
    tokens,
    nextToken: rows.length === conversations.length ? nextPageToken : undefined,
    turnTo: (tokens: string[]) => page.isLoading || setPaging({ key, tokens }),
  };
}

interface SectionProps {
  list: ReturnType<typeof useLiveList>;
  shownAbove?: ConversationState[];
}

export function ConversationSection({ list, shownAbove = [] }: SectionProps) {
  const { name, tokens, nextToken = "", turnTo } = list;
  const idsAbove = new Set(shownAbove.map((state) => state.conversationId));
  const rows = list.rows.filter((state) => !idsAbove.has(state.conversationId));
  const countAbove = list.rows.length - rows.length;
  const hasPages = Boolean(nextToken || tokens[0]);
  const isEmpty = list.data && list.rows.length === 0 && !hasPages;
  const actions = (
    <>
      {isEmpty && <span class="muted">{t(`empty.${name}`)}</span>}
      {countAbove > 0 && <span class="caption">{t("shownAbove", { value: countAbove })}</span>}
      {hasPages && (
        <>
          <IconButton
            label={t("previousPage")}
            Icon={ChevronLeftIcon}
            disabled={!tokens[0]}
            onClick={() => turnTo(tokens.slice(0, -1))}
          />
          <span class="caption">{t("page", { value: tokens.length + 1 })}</span>
          <IconButton
            label={t("nextPage")}
            Icon={ChevronRightIcon}
            disabled={!nextToken}
            onClick={() => turnTo([...tokens, nextToken])}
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
