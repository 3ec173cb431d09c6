// The title of a list, with its filters and its order. Both live in the page's address.

import { ArrowDownWideNarrowIcon, ListFilterIcon, XIcon } from "lucide-preact";
import { useRef, useState } from "preact/hooks";
import { Button, Menu, OptionList, Popover } from "../../kit";
import { listOptions } from "../../kit/picker";
import { useCommands } from "../../navigation/commands";
import { lazyComponent } from "../../navigation/lazy";
import { currentRoute, navigate, routeHref } from "../../navigation/router";
import { useColleagueNames, useColleagues } from "../../store/colleagues";
import { useKnownTags } from "../../store/known-tags";
import { usePagedAnswer } from "../../store/paged-answer";
import { useQuery, useStaffStore, useTeam } from "../../store/use-workspace";
import { describeCondition, listTags, offerConditions } from "./conditions";
import {
  type Condition,
  canBeSorted,
  type ListQuery,
  listConditions,
  toggleCondition,
} from "./list-query";
import { t } from "./texts";
import type { ConversationList } from "./use-conversation-list";
import { type InboxView, LIST_ORDERS, rememberOrder } from "./views";

const SaveViewButtons = lazyComponent(async () => ({
  default: (await import("./saved-views")).SaveViewButtons,
}));
const SavedViewMenu = lazyComponent(async () => ({
  default: (await import("./saved-views")).SavedViewMenu,
}));

interface ListHeaderProps {
  view: InboxView;
  query: ListQuery;
  list: ConversationList;
}

export function ListHeader(props: ListHeaderProps) {
  const {
    view,
    query,
    list: { count, pages },
  } = props;
  const filterButton = useRef<HTMLButtonElement>(null);
  const orderButton = useRef<HTMLButtonElement>(null);
  useCommands(t("list"), [
    {
      id: "filter",
      title: t("filter"),
      keys: ["f"],
      Icon: ListFilterIcon,
      run: () => filterButton.current?.click(),
    },
    canBeSorted(query) && {
      id: "sort",
      title: t("sort"),
      keys: ["o"],
      Icon: ArrowDownWideNarrowIcon,
      run: () => orderButton.current?.click(),
    },
  ]);
  const orders = LIST_ORDERS.map((order) => ({
    label: t(`order.${order}`),
    checked: order === (query.order ?? "LIST_ORDER_UNSPECIFIED"),
    run: () => sortList(view, order),
  }));
  const isCapped = pages.firstPage?.totalSizeCapped && !pages.isComplete;
  return (
    <>
      <div class="pane-header">
        <h2 class="truncated">{view.title}</h2>
        <span class="count">
          {!!count && t("count", { count })}
          {isCapped && "+"}
        </span>
        <Popover label={t("filter")} Icon={ListFilterIcon} keys="F" buttonRef={filterButton}>
          {(close) => <FilterOptions {...props} close={close} />}
        </Popover>
        {canBeSorted(query) && (
          <Menu
            label={t("sort")}
            Icon={ArrowDownWideNarrowIcon}
            keys="O"
            buttonRef={orderButton}
            items={orders}
          />
        )}
        {view.name && <SavedViewMenu view={view} />}
      </div>
      <ActiveFilters {...props} />
    </>
  );
}

function showAddress(view: InboxView, address: URLSearchParams): void {
  navigate(routeHref(["inbox", view.id, currentRoute().path[1]], address));
}

function sortList(view: InboxView, order: string): void {
  const address = new URLSearchParams(currentRoute().query);
  address.set("order", order);
  rememberOrder(view, order);
  showAddress(view, address);
}

function toggleFilter(view: InboxView, condition: Condition): void {
  showAddress(view, toggleCondition(view.query ?? {}, currentRoute().query, condition));
}

/** A built-in view's title already says its own conditions, and they can only be replaced. */
function isFixed(view: InboxView, [name, value]: Condition): boolean {
  return !view.name && view.query?.[name] === value;
}

function FilterOptions({ view, query, list, close }: ListHeaderProps & { close(): void }) {
  const store = useStaffStore();
  useTeam();
  const [text, setText] = useState("");
  const staff = useColleagues(text);
  const { companies = [] } =
    usePagedAnswer("ListCompanies", { query: text, pageSize: 8 }).pages[0] ?? {};
  const toOption = (condition: Condition) => {
    const words = describeCondition(store, condition, companies);
    const shown =
      text || !words.value ? { label: words.text } : { label: words.value, group: words.name };
    return { value: JSON.stringify(condition), ...shown };
  };
  // The whole list of tags would push the other conditions out of sight.
  const tags = useKnownTags(listTags(list.rows), text !== "");
  const offered = offerConditions(store, list.rows, staff, companies, tags).filter(
    (one) => !isFixed(view, one),
  );
  const options = listOptions({ options: offered.map(toOption) }, text);
  // A rare tag may be unknown, so any text may be a tag.
  const typedTag = toOption(["tags", text]);
  if (text && !options.some(({ value }) => value === typedTag.value)) options.push(typedTag);
  return (
    <OptionList
      label={t("filter")}
      placeholder={t("filterHint")}
      options={options}
      value={listConditions(query).map((condition) => JSON.stringify(condition))}
      onSearch={(typed) => setText(typed.trim())}
      onPick={(value) => toggleFilter(view, JSON.parse(value))}
      close={close}
    />
  );
}

function ActiveFilters({ view, query }: ListHeaderProps) {
  const store = useStaffStore();
  useColleagueNames([query.assignee, query.mentioned]);
  const { companyId } = query;
  const company = useQuery("GetCompany", companyId ? { companyId } : undefined).data;
  const conditions = listConditions(query).filter((condition) => !isFixed(view, condition));
  const isChanged = `${currentRoute().query}` !== "";
  if (conditions.length === 0 && !(view.name && isChanged)) return null;
  return (
    <div class="list-filters cluster">
      {conditions.map((condition) => {
        const name = describeCondition(store, condition, company && [company]).text;
        return (
          <Button
            key={condition.join()}
            class="secondary small"
            aria-label={t("removeFilter", { name })}
            onClick={() => toggleFilter(view, condition)}
          >
            <span class="truncated">{name}</span> <XIcon />
          </Button>
        );
      })}
      {isChanged && !query.customerId && <SaveViewButtons view={view} query={query} />}
    </div>
  );
}
