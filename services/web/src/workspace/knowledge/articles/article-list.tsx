// The list of articles, with the state of their translations.

import type { Article, ArticleText } from "@frontdesk/client/api";
import { ArrowUpDownIcon, BookOpenIcon, PencilIcon, SearchXIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { formatDay } from "../../../ui/format";
import {
  Badge,
  Button,
  EmptyState,
  LoadFailure,
  Loading,
  SearchField,
  Switch,
  Table,
} from "../../kit";
import { languageName, PAGE_LANGUAGE } from "../../language/page-language";
import { navigate, routeHref, useRoute } from "../../navigation/router";
import { usePagedAnswer } from "../../store/paged-answer";
import { useStaffStore } from "../../store/use-workspace";
import { groupInOrder, readableText } from "./article-order";
import { OrderDialog } from "./order-dialog";
import { RenameCategoryDialog } from "./rename-category-dialog";
import { t } from "./texts";

const COLUMNS = ["title", "category", "languages", "changed"] as const;

/** Such as "German · draft". */
export function describeText({ language, draft, outOfDate }: ArticleText): string {
  const state = outOfDate ? t("outOfDate") : draft && t("draft");
  return [languageName(language), state].filter(Boolean).join(" · ");
}

export function ArticleList() {
  const { isAdministrator, isSupervisor } = useStaffStore();
  const filters = useRoute().query;
  const [query, onlyUnfinished] = [filters.get("q") ?? "", filters.has("unfinished")];
  const answer = usePagedAnswer("ListArticles", { query, onlyUnfinished });
  const categories = groupInOrder(answer.pages.flatMap((page) => page.articles ?? []));
  const articles = categories.flatMap((category) => category.articles);
  const [isOrdering, setOrdering] = useState(false);
  const [isRenaming, setRenaming] = useState(false);
  const filter = (q: string, only: boolean) =>
    navigate(routeHref(["articles"], { q, unfinished: only || undefined }), { replace: true });
  const empty =
    query || onlyUnfinished ? (
      <EmptyState title={t("noMatch")} Icon={SearchXIcon} />
    ) : (
      <EmptyState title={t("noArticles")} Icon={BookOpenIcon}>
        {t("noArticlesHelp")}{" "}
        {isAdministrator && <a href={routeHref(["articles", "websites"])}>{t("fromWebsite")}</a>}
      </EmptyState>
    );
  return (
    <div class="article-list stack" aria-busy={answer.isLoading}>
      <div class="cluster">
        <SearchField label={t("filter")} value={query} onInput={(q) => filter(q, onlyUnfinished)} />
        <Switch
          label={t("unfinished")}
          checked={onlyUnfinished}
          onChange={(only) => filter(query, only)}
        />
        {isSupervisor && articles.length > 1 && (
          <Button class="ghost" onClick={() => setOrdering(true)}>
            <ArrowUpDownIcon /> {t("changeOrder")}
          </Button>
        )}
        {isSupervisor && categories.some(({ name }) => name) && (
          <Button class="ghost" onClick={() => setRenaming(true)}>
            <PencilIcon /> {t("renameCategory")}
          </Button>
        )}
      </div>
      {isRenaming && (
        <RenameCategoryDialog onSaved={answer.reload} close={() => setRenaming(false)} />
      )}
      {isOrdering && <OrderDialog onSaved={answer.reload} close={() => setOrdering(false)} />}
      {articles.length > 0 ? (
        <Table label={t("articles")} columns={COLUMNS.map((column) => t(column))}>
          {articles.map(articleRow)}
        </Table>
      ) : (
        !answer.error && (answer.isLoading ? <Loading rows={8} /> : empty)
      )}
      <LoadFailure {...answer} />
      {answer.loadMore && <Button onClick={answer.loadMore}>{t("showMore")}</Button>}
    </div>
  );
}

function articleRow(article: Article) {
  const { title, category, language } = readableText(article);
  return (
    <tr key={article.articleId}>
      <th scope="row">
        <a class="row-link" href={routeHref(["articles", "edit", article.articleId], { language })}>
          <bdi>{title}</bdi> {article.staffOnly && <Badge tone="info">{t("staffOnly")}</Badge>}
        </a>
      </th>
      <td class="muted">{category}</td>
      <td>
        <div class="cluster">
          {article.texts?.map((text) => (
            <Badge key={text.language} tone={text.outOfDate || text.draft ? "warning" : "neutral"}>
              {describeText(text)}
            </Badge>
          ))}
        </div>
      </td>
      <td class="muted">{formatDay(Date.parse(article.updatedAt ?? ""), PAGE_LANGUAGE)}</td>
    </tr>
  );
}
