// A list of conversations that stays current. The last lists are kept, so that they show at once.

import type { ConversationState } from "@frontdesk/client/staff";
import { useMemo, useState } from "preact/hooks";
import { useStore } from "../../../ui/observable-store";
import type { StaffStore } from "../../store/staff-store";
import { useWorkspace } from "../../store/use-workspace";
import { applyFollowedChat, stillMatches } from "./current-rows";
import type { ListQuery } from "./list-query";
import { PagedList } from "./paged-list";

const MAX_KEPT_LISTS = 10;
const keptLists = new WeakMap<StaffStore, Map<string, PagedList>>();

/** A change that is on its way. Its result shows until the row has an event after `afterSeq`. */
interface ExpectedChange {
  result: Partial<ConversationState>;
  afterSeq: number;
}

export type ConversationList = ReturnType<typeof useConversationList>;

/** `addsOwnChats` is for the view Mine, which also has the chats in which the agent is a guest. */
export function useConversationList(query: ListQuery, addsOwnChats: boolean) {
  const store = useWorkspace();
  const key = JSON.stringify(query);
  const pages = useStore(useMemo(() => findPagedList(store, query), [store, key]));
  const [expected] = useState(() => new Map<string, ExpectedChange>());
  const makeCurrent = (row: ConversationState) => {
    const current = applyFollowedChat(row, store.chats.get(row.conversationId));
    const change = expected.get(row.conversationId);
    return change && (row.headSeq ?? 0) <= change.afterSeq
      ? { ...current, ...change.result }
      : current;
  };

  const listed = addsOwnChats ? addOwnChats(store, pages, query) : pages.rows;
  const isGuest = (row: ConversationState) => row.guests?.some(({ id }) => id === store.me.id);
  const rows = listed
    .map(makeCurrent)
    .filter((row) => stillMatches(row, query, store.me.id) || (addsOwnChats && isGuest(row)));
  const unloaded = pages.isComplete ? 0 : (pages.firstPage?.totalSize ?? 0) - pages.rows.length;
  const count = pages.firstPage && rows.length + Math.max(0, unloaded);
  return { key, pages, rows, count, expected };
}

function findPagedList(store: StaffStore, query: ListQuery): PagedList {
  const [key, lists] = [JSON.stringify(query), keptLists.get(store)];
  const list = lists?.get(key) ?? new PagedList(store, query);
  keptLists.set(store, new Map([...(lists ?? [])].slice(-MAX_KEPT_LISTS)).set(key, list));
  return list;
}

/** In the usual order, live chats come first and keep their places while customers write. */
function addOwnChats(
  store: StaffStore,
  pages: PagedList,
  { order }: ListQuery,
): ConversationState[] {
  const listed = new Map(pages.rows.map((row) => [row.conversationId, row]));
  const { own } = store.chats;
  const first = [
    ...own.filter(
      (chat) => !chat.isInInbox && (order === "LIST_ORDER_ACTIVITY" || !listed.has(chat.id)),
    ),
    // Only the server knows which row stands for linked conversations.
    ...own
      .filter(({ ticket }) => ticket.mergedIds.length === 0 && !ticket.forwardedFromId)
      .filter((chat) => chat.isInInbox && pages.isComplete && !listed.has(chat.id)),
  ];
  return [
    ...new Set([...first.map(({ id }) => listed.get(id) ?? { conversationId: id }), ...pages.rows]),
  ];
}
