// Changes the order of categories, and of the articles in each.

import type { Article } from "@frontdesk/client/api";
import { ArrowDownIcon, ArrowUpIcon, GripVerticalIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { FormDialog, IconButton, LoadFailure, Loading, useSeenVersion } from "../../kit";
import { describeFailure } from "../../problems/problem-texts";
import { usePagedAnswer } from "../../store/paged-answer";
import { useStaffStore } from "../../store/use-workspace";
import { type ArticleCategory, groupInOrder, readableText } from "./article-order";
import { t } from "./texts";

export function OrderDialog({ onSaved, close }: { onSaved(): void; close(): void }) {
  const store = useStaffStore();
  const answer = usePagedAnswer("ListArticles", {});
  const [categories, setCategories] = useState<ArticleCategory[]>();
  useEffect(() => {
    if (answer.status !== "loaded") return;
    if (answer.loadMore) answer.loadMore();
    else setCategories(groupInOrder(answer.pages.flatMap((page) => page.articles ?? [])));
  }, [answer.status, answer.pages.length]);

  const readOrder = async () => {
    const { orderVersion, articles = [] } = await store.call("ListArticles", {});
    const ordered = groupInOrder(articles).flatMap((category) => category.articles);
    return {
      version: orderVersion,
      text: ordered.map((one) => readableText(one).title).join(" · "),
    };
  };
  const edit = useSeenVersion(answer.pages[0]?.orderVersion, readOrder);
  const save = () => {
    const articles = categories?.flatMap((category) => category.articles) ?? [];
    const articleIds = articles.map(({ articleId = "" }) => articleId);
    return edit
      .save((expectedVersion) => store.call("OrderArticles", { articleIds, expectedVersion }))
      .then(onSaved);
  };
  const showArticles = (category: ArticleCategory) => (
    <SortableList
      items={category.articles}
      describe={(one: Article) => ({
        key: one.articleId ?? "",
        name: readableText(one).title ?? "",
      })}
      onChange={(articles) =>
        setCategories(categories?.map((one) => (one === category ? { ...one, articles } : one)))
      }
    />
  );

  return (
    <FormDialog
      title={t("changeOrder")}
      layout="wide"
      submitLabel={t("save")}
      canSubmit={categories !== undefined}
      submit={save}
      describeError={describeFailure}
      close={close}
    >
      <p class="muted">{t("orderHelp")}</p>
      <div class="article-order">
        <SortableList
          items={categories ?? []}
          describe={({ name }) => ({ key: name, name: name || t("noCategory") })}
          onChange={setCategories}
          showBelow={showArticles}
        />
      </div>
      {answer.isLoading ? <Loading /> : <LoadFailure {...answer} />}
      {edit.conflict}
    </FormDialog>
  );
}

interface SortableListProps<Item> {
  items: Item[];
  describe(item: Item): { key: string; name: string };
  showBelow?(item: Item): ComponentChildren;
  onChange(items: Item[]): void;
}

function SortableList<Item>({ items, describe, showBelow, onChange }: SortableListProps<Item>) {
  const dragged = useRef<Item | undefined>(undefined);
  const drag = (item?: Item) => {
    dragged.current = item;
  };
  const move = (item: Item, index: number) => {
    const others = items.filter((other) => other !== item);
    others.splice(Math.max(0, index), 0, item);
    onChange(others);
    // A browser takes the focus from an element that moves.
    const focused = document.activeElement as HTMLElement | null;
    requestAnimationFrame(() => focused?.focus());
  };

  const showItem = (item: Item, index: number) => {
    const { key, name } = describe(item);
    return (
      <li
        key={key}
        onDragStart={(event) => event.target === event.currentTarget.firstChild && drag(item)}
        onDragEnd={() => drag()}
        onDragOver={(event) => dragged.current && event.preventDefault()}
        onDrop={() => dragged.current && move(dragged.current, index)}
      >
        <div class="cluster" draggable>
          <GripVerticalIcon />
          <bdi class="grow truncated">{name}</bdi>
          <IconButton
            label={t("moveUp", { name })}
            Icon={ArrowUpIcon}
            onClick={() => move(item, index - 1)}
          />
          <IconButton
            label={t("moveDown", { name })}
            Icon={ArrowDownIcon}
            onClick={() => move(item, index + 1)}
          />
        </div>
        {showBelow?.(item)}
      </li>
    );
  };
  return <ol>{items.map(showItem)}</ol>;
}
