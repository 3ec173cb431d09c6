// Finds chats by words and filters.

import { useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { createIcon } from "../../ui/icons";
import type { ConsoleStore } from "../inbox/console-store";
import { type ChatFilter, FILTER_KEYS, filterToQuery, filterToRequest } from "./chat-filter";
import { ChatHitRow } from "./chat-hit";
import { FilterFields } from "./filter-fields";
import { historyLocation } from "./history-location";
import { usePagedAnswer } from "./paged-answer";
import { ResultList } from "./result-list";
import { SavedSearches } from "./saved-searches";
import { SearchField } from "./search-field";
import { t } from "./texts";

const FilterIcon = createIcon(<path d="M4 7h16M7 12h10M10 17h4" />);

export function ChatSearch({ store, filter }: { store: ConsoleStore; filter: ChatFilter }) {
  const answer = usePagedAnswer(store.session, "SearchConversations", filterToRequest(filter));
  const filterCount = FILTER_KEYS.filter((key) => key !== "q" && filter[key]).length;
  const [showsFilters, setShowsFilters] = useState(filterCount > 0);
  const change = (changed: ChatFilter) => historyLocation.goTo({ page: "chats", filter: changed });
  const hits = answer.pages.flatMap((page) => page.hits ?? []);
  return (
    <>
      <SearchField
        label={t("searchChats")}
        placeholder={t("searchChatsHint")}
        value={filter.q}
        onChange={(q) => change({ ...filter, q })}
        onSubmit={answer.reload}
      >
        <Button aria-expanded={showsFilters} onClick={() => setShowsFilters(!showsFilters)}>
          <FilterIcon /> {t("filters")}
          {filterCount > 0 && <span class="history-count">{filterCount}</span>}
        </Button>
      </SearchField>
      {showsFilters && <FilterFields store={store} filter={filter} onChange={change} />}
      <SavedSearches key={store.me.id} store={store} filter={filter} onChange={change} />
      <ResultList
        answer={answer}
        label={t("foundChats")}
        emptyText={filterToQuery(filter) ? t("noChatsFound") : t("noChatsYet")}
        rows={hits.map((hit) => (
          <ChatHitRow key={hit.conversation?.conversationId} store={store} hit={hit} />
        ))}
      />
      {!store.isSupervisor && <p class="history-footnote muted">{t("agentScope")}</p>}
    </>
  );
}
