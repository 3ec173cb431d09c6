// Renames a category of the help centre. A category is only a name in its articles, so this saves
// each of them. After a failure, saving again continues with those that still have the old name.

import { useEffect, useState } from "preact/hooks";
import { bindText, FormDialog, Labeled, LoadFailure, renderOptions } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { describeFailure } from "../../problems/problem-texts";
import { usePagedAnswer } from "../../store/paged-answer";
import { useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";

export function RenameCategoryDialog({ onSaved, close }: { onSaved(): void; close(): void }) {
  const store = useStaffStore();
  const answer = usePagedAnswer("ListArticles", {});
  useEffect(() => void answer.loadMore?.(), [answer.status, answer.pages.length]);
  const articles = answer.pages.flatMap((page) => page.articles ?? []);
  const texts = articles.flatMap((article) => article.texts ?? []);
  const categories = [...new Set(texts.flatMap(({ category }) => category || []))];
  categories.sort((a, b) => a.localeCompare(b, PAGE_LANGUAGE));

  const [oldName = categories[0] ?? "", setOldName] = useState<string>();
  const [newName, setNewName] = useState("");
  const rename = async () => {
    for (const { articleId, texts: listed = [] } of articles) {
      if (!listed.some(({ category }) => category === oldName)) continue;
      // The list has no bodies. The article's version keeps a colleague's newer edit safe.
      const article = await store.call("GetArticle", { articleId });
      const renamed = article.texts?.map((text) =>
        text.category === oldName ? { ...text, category: newName.trim() } : text,
      );
      await store.call("UpdateArticle", { articleId, article: { ...article, texts: renamed } });
    }
  };

  const isComplete = answer.status === "loaded" && !answer.loadMore;
  return (
    <FormDialog
      title={t("renameCategory")}
      submitLabel={t("save")}
      canSubmit={isComplete && oldName !== "" && newName.trim() !== ""}
      submit={() => rename().finally(onSaved)}
      describeError={describeFailure}
      close={close}
    >
      <Labeled label={t("category")}>
        <select value={oldName} onChange={(event) => setOldName(event.currentTarget.value)}>
          {renderOptions(categories.map((name) => [name, name]))}
        </select>
      </Labeled>
      <Labeled label={t("newCategoryName")}>
        <input maxLength={160} {...bindText(newName, setNewName)} />
      </Labeled>
      <LoadFailure {...answer} />
    </FormDialog>
  );
}
