// Finds conversations by words and filters, at `#/search/CONVERSATION?q=WORDS`. A result opens beside the list.

import { addressTitle } from "../../channels/messengers/site-channels";
import "../inbox/inbox.css";
import "./search.css";
import type { ApiResponse } from "@frontdesk/client/api";
import { ListFilterIcon, SearchXIcon } from "lucide-preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button, EmptyState, Form, LoadFailure, Loading, Notice, SearchField } from "../../kit";
import { useCommands } from "../../navigation/commands";
import { navigate, routeHref, usePageTitle, useRoute } from "../../navigation/router";
import { type PagedAnswer, usePagedAnswer } from "../../store/paged-answer";
import { useWorkspace } from "../../store/use-workspace";
import { ConversationRow } from "../inbox/conversation-row";
import { applyFollowedChat } from "../inbox/current-rows";
import { OpenConversation } from "../inbox/open-conversation";
import { useRowSteps } from "../inbox/use-row-steps";
import { FilterFields } from "./filter-fields";
import { HitExcerpt } from "./hit-excerpt";
import { SavedSearches } from "./saved-searches";
import {
  FILTER_KEYS,
  filterFromQuery,
  filterToQuery,
  filterToRequest,
  MAX_FILTER_LENGTH,
  type SearchFilter,
} from "./search-filter";
import { t } from "./texts";

type SearchAnswer = PagedAnswer<ApiResponse<"SearchConversations">>;

export default function SearchPage() {
  const { path, query } = useRoute();
  const filter = filterFromQuery(`${query}`);
  const answer = usePagedAnswer("SearchConversations", filterToRequest(filter));
  const rows = answer.pages.flatMap(({ hits = [] }) =>
    hits.flatMap((hit) => hit.conversation ?? []),
  );
  const steps = useRowSteps(rows, path[0], (id) => routeHref(["search", id], query));
  usePageTitle(t("title"));
  return (
    <div class="inbox search-page" data-shows={path[0] ? "conversation" : "list"}>
      <section class="inbox-list" aria-label={t("title")} onKeyDown={steps.onListKeyDown}>
        <SearchForm filter={filter} reload={answer.reload} />
        <SearchResults answer={answer} />
      </section>
      <OpenConversation id={path[0]} rows={rows} steps={steps} />
    </div>
  );
}

function SearchForm({ filter, reload }: { filter: SearchFilter; reload(): void }) {
  const filterCount = FILTER_KEYS.filter((key) => key !== "q" && filter[key]).length;
  const [showsFilters, setShowsFilters] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  const focusField = () => {
    field.current?.focus();
    field.current?.select();
  };
  useLayoutEffect(focusField, []);
  useCommands(t("title"), [
    { id: "edit-search", title: t("editSearch"), keys: ["/"], hidden: true, run: focusField },
  ]);
  // Typing must not fill the browser's history.
  const change = (changed: SearchFilter) =>
    navigate(routeHref(["search"], changed), { replace: true });
  return (
    <>
      <div class="pane-header">
        <h1 class="grow">{t("title")}</h1>
        {filterToQuery(filter) && (
          <Button class="ghost" onClick={() => change({})}>
            {t("clear")}
          </Button>
        )}
        <Button
          class="ghost"
          aria-expanded={showsFilters}
          onClick={() => setShowsFilters(!showsFilters)}
        >
          <ListFilterIcon /> {t("filters")}
          {filterCount > 0 && (
            <span class="count" data-tone="accent">
              {filterCount}
            </span>
          )}
        </Button>
        <SavedSearches filter={filter} onChange={change} />
      </div>
      <Form class="search-form" submit={reload}>
        <SearchField
          inputRef={field}
          label={t("field")}
          placeholder={t("fieldHint")}
          maxLength={MAX_FILTER_LENGTH}
          value={filter.q ?? ""}
          onInput={(q) => change({ ...filter, q })}
        />
        {showsFilters && <FilterFields filter={filter} onChange={change} />}
      </Form>
    </>
  );
}

function SearchResults({ answer }: { answer: SearchAnswer }) {
  const store = useWorkspace();
  const { path, query } = useRoute();
  const { status, isIncomplete, loadMore } = answer;
  const hits = answer.pages.flatMap((page) => page.hits ?? []);
  return (
    <div class="list-rows">
      <LoadFailure error={status === "failed"} reload={answer.reload} />
      {isIncomplete && status !== "failed" && <Notice tone="warning">{t("incomplete")}</Notice>}
      <p class="visually-hidden" role="status">
        {status === "loaded" && t("resultCount", { count: hits.length })}
      </p>
      <ul aria-label={t("results")}>
        {hits.map((hit) => {
          if (!hit.conversation) return null;
          const { conversationId: id, reference } = hit.conversation;
          return (
            <li key={id}>
              <ConversationRow
                conversation={applyFollowedChat(hit.conversation, store.chats.get(id))}
                href={routeHref(["search", id], query)}
                isCurrent={id === path[0]}
              >
                <span class="search-excerpt">
                  <HitExcerpt hit={hit} />
                </span>
                <small>
                  {[addressTitle(hit.addresses?.[0]), reference].filter(Boolean).join(" · ")}
                </small>
              </ConversationRow>
            </li>
          );
        })}
      </ul>
      {hits.length === 0 && status === "loading" && <Loading rows={4} />}
      {hits.length === 0 && status === "loaded" && !loadMore && (
        <EmptyState Icon={SearchXIcon} title={t("noResults")}>
          {t("noResultsHint")}
        </EmptyState>
      )}
      {loadMore && <Button onClick={loadMore}>{t("showMore")}</Button>}
      {!store.isSupervisor && <p class="caption">{t("agentScope")}</p>}
    </div>
  );
}
