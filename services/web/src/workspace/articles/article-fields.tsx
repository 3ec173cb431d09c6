// The fields of the editor: those of the shown language, and those that all languages share.

import { useMemo } from "preact/hooks";
import { bindText, Card, FieldRow, Labeled, Switch } from "../kit";
import { useQuery, useStaffStore } from "../store/use-workspace";
import { BodyField } from "./editor/body-field";
import { t } from "./texts";
import type { ArticleEdit } from "./use-article-edit";

function bind(value = "", set: (value: string) => void) {
  return { ...bindText(value, set), dir: "auto" } as const;
}

const bindLines = (lines: string[] | undefined, set: (lines: string[]) => void) =>
  bind(lines?.join("\n"), (value) => set(value.split("\n")));

export function ArticleFields({ article, text, change, changeText }: ArticleEdit) {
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
      <BodyField markdown={text.body ?? ""} onInput={(body) => changeText({ body })} />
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
        <ActionField value={article.action ?? ""} onChange={(action) => change({ action })} />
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

function ActionField({ value, onChange }: { value: string; onChange(name: string): void }) {
  const { isAdministrator } = useStaffStore();
  const json = useQuery("GetConfiguration", isAdministrator ? {} : undefined).data?.json;
  const actions: { name: string }[] = useMemo(() => JSON.parse(json || "{}").actions ?? [], [json]);
  const names = new Set(["", ...actions.map(({ name }) => name), value]);
  return (
    <Labeled label={t("action")} help={t("actionHelp")}>
      <select
        value={value}
        disabled={!isAdministrator}
        onChange={(event) => onChange(event.currentTarget.value)}
      >
        {[...names].map((name) => (
          <option key={name} value={name}>
            {name || t("noAction")}
          </option>
        ))}
      </select>
    </Labeled>
  );
}
