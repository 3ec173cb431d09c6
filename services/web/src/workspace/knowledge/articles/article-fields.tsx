// The fields of the editor: those of the shown language, and those that all languages share.

import { bindText, Card, FieldRow, Labeled, Switch } from "../../kit";
import { useQuery } from "../../store/use-workspace";
import { BodyField } from "./editor/body-field";
import { t } from "./texts";
import type { ArticleEdit } from "./use-article-edit";

function bind(value = "", set: (value: string) => void) {
  return { ...bindText(value, set), dir: "auto" } as const;
}

const bindLines = (lines: string[] | undefined, set: (lines: string[]) => void) =>
  bind(lines?.join("\n"), (value) => set(value.split("\n")));

export function ArticleFields({ article, text, change, changeText, pictures }: ArticleEdit) {
  const others = useQuery("ListArticles", {}).data?.articles?.flatMap((one) => one.texts ?? []);
  const sameLanguage = others?.filter((one) => one.category && one.language === text.language);
  const categories = [...new Set(sameLanguage?.map((one) => one.category))];
  const own = (name: "title" | "category" | "shortAnswer") =>
    bind(text[name], (value) => changeText({ [name]: value }));
  return (
    <div class="stack">
      <FieldRow>
        <Labeled label={t("title")}>
          <input maxLength={160} {...own("title")} />
        </Labeled>
        <Labeled label={t("category")}>
          <input maxLength={160} list="article-categories" {...own("category")} />
        </Labeled>
        <datalist id="article-categories">
          {categories.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      </FieldRow>
      <BodyField
        pictures={pictures}
        markdown={text.body ?? ""}
        onInput={(body) => changeText({ body })}
      />
      <Card title={t("forAssistant")}>
        <Labeled label={t("examples")} help={t("examplesHelp")}>
          <textarea
            rows={6}
            {...bindLines(text.examples, (examples) => changeText({ examples }))}
          />
        </Labeled>
        <Labeled label={t("shortAnswer")} help={t("shortAnswerHelp")}>
          <textarea rows={3} {...own("shortAnswer")} />
        </Labeled>
      </Card>
      <Card title={t("allLanguages")}>
        <Switch
          label={t("staffOnly")}
          checked={article.staffOnly ?? false}
          onChange={(staffOnly) => change({ staffOnly })}
        />
        <Switch
          label={t("needsNoAction")}
          checked={article.needsNoAction ?? false}
          onChange={(needsNoAction) => change({ needsNoAction })}
        />
        <p class="muted">{t("needsNoActionHelp")}</p>
        <Labeled label={t("pages")} help={t("pagesHelp")}>
          <textarea rows={2} {...bindLines(article.pages, (pages) => change({ pages }))} />
        </Labeled>
        <Labeled label={t("slug")} help={t("slugHelp")}>
          <input maxLength={64} {...bind(article.slug, (slug) => change({ slug }))} />
        </Labeled>
      </Card>
    </div>
  );
}
