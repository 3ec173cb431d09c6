// The editor of an article. A new one takes `title`, `body` and `language` from the
// address. An agent can only read a public article.

import "../../../ui/article-body.css";
import type { Article, ArticleText } from "@frontdesk/client/api";
import { LanguagesIcon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import {
  Button,
  EditConflict,
  LoadFailure,
  Loading,
  Notice,
  Page,
  Picker,
  ProblemText,
  Switch,
  Tabs,
} from "../../kit";
import { languageName, TEXTS_LANGUAGE } from "../../language/page-language";
import { listOtherLanguages, VISITOR_LANGUAGES } from "../../language/visitor-languages";
import { navigate, routeHref, usePageTitle, useRoute } from "../../navigation/router";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { ArticleActions } from "./article-actions";
import { ArticleFields } from "./article-fields";
import { describeText } from "./article-list";
import { isTextUnsaved } from "./article-saves";
import { t } from "./texts";
import { type ArticleEdit, isPublic, useArticleEdit } from "./use-article-edit";

const TYPING_PAUSE_MS = 250;
const BACK = { href: routeHref(["articles"]), label: t("articles") };
const LANGUAGES = [...VISITOR_LANGUAGES, ...listOtherLanguages()];

export function ArticleEditorPage({ id }: { id: string | undefined }) {
  const { query } = useRoute();
  const answer = useQuery("GetArticle", id ? { articleId: id } : undefined);
  const text = {
    language: query.get("language")?.split("-")[0] || TEXTS_LANGUAGE,
    title: query.get("title") ?? "",
    body: query.get("body") ?? "",
    draft: true,
  };
  const loaded = id ? answer.data : { texts: [text] };
  if (loaded) return <ArticleEditor loaded={loaded} reload={answer.reload} />;
  return (
    <Page wide title={t("articles")} back={BACK}>
      {answer.isLoading ? <Loading rows={8} /> : <LoadFailure {...answer} />}
    </Page>
  );
}

function ArticleEditor({ loaded, reload }: { loaded: Article; reload(): void }) {
  const edit = useArticleEdit(loaded, reload);
  const { stored, article, texts, text } = edit;
  const store = useStaffStore();
  const mayEdit = store.mayEdit && (store.isSupervisor || !isPublic(stored)) && !stored.sourceUrl;
  const title = stored.articleId ? text.title || texts[0]?.title || t("title") : t("new");
  const confirm = (
    <Button onClick={() => edit.changeText({ outOfDate: false })}>{t("isCurrent")}</Button>
  );
  const readOnlyNote = stored.sourceUrl ? (
    <a href={stored.sourceUrl} target="_blank" rel="noreferrer">
      {t("openSource")}
    </a>
  ) : (
    store.mayEdit && <p class="caption">{t("readOnly")}</p>
  );
  usePageTitle(title);
  return (
    <Page wide title={title} back={BACK}>
      <div class="article-bar cluster">
        <LanguageChoice {...edit} mayEdit={mayEdit} />
        {mayEdit ? <ArticleActions {...edit} /> : readOnlyNote}
        {edit.problem && <ProblemText>{edit.problem}</ProblemText>}
        {article.version !== stored.version && (
          <ProblemText>{t("conflict", { name: stored.authorName ?? "" })}</ProblemText>
        )}
      </div>
      {edit.conflicts.length > 0 && <EditConflict text={edit.conflicts.join("\n\n")} />}
      {!stored.articleId && stored.texts?.[0]?.title && (
        <Notice tone="warning">{t("customerWords")}</Notice>
      )}
      {text.outOfDate && (
        <Notice tone="warning" action={mayEdit && confirm}>
          {t("outOfDateHelp")}
        </Notice>
      )}
      <div class="article-editor">
        {mayEdit && <ArticleFields key={text.language} {...edit} />}
        <ArticlePreview text={text} original={texts[0] ?? text} />
      </div>
    </Page>
  );
}

/** Sets the language of a new article, and adds translations to a stored one. */
function LanguageChoice({ stored, texts, text, ...edit }: ArticleEdit & { mayEdit: boolean }) {
  const href = (language = "") => routeHref(["articles", "edit", stored.articleId], { language });
  const tabs = texts.map((one) => ({
    id: one.language ?? "",
    label: describeText(one) + (isTextUnsaved(one, stored) ? ` · ${t("unsaved")}` : ""),
    href: href(one.language),
  }));
  const missing = LANGUAGES.filter((code) => !tabs.some((tab) => tab.id === code));
  const options = missing.map((value) => ({ value, label: languageName(value) }));
  const pick = (language: string) => {
    if (!stored.articleId) return edit.changeText({ language });
    edit.change({ texts: [...texts, { ...texts[0], language, examples: [], draft: true }] });
    navigate(href(language));
  };
  const label = stored.articleId ? t("translate") : languageName(text.language);
  return (
    <>
      {stored.articleId && <Tabs label={t("languages")} current={text.language} tabs={tabs} />}
      {edit.mayEdit && (
        <Picker label={label} class="ghost" options={options} onPick={pick}>
          <LanguagesIcon /> {label}
        </Picker>
      )}
    </>
  );
}

function ArticlePreview({ text, original }: { text: ArticleText; original: ArticleText }) {
  const { baseUrl } = useStaffStore().session;
  const [showsOriginal, showOriginal] = useState(false);
  const { title, language, body: typed = "" } = showsOriginal ? original : text;
  const [body, setBody] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(setBody, TYPING_PAUSE_MS, typed);
    return () => clearTimeout(timer);
  }, [typed]);
  const preview = useQuery("PreviewArticle", { body });
  // Links must not replace the workspace, or the address that names its page.
  const html = (preview.data?.html ?? "")
    .replaceAll('<img src="/', `<img src="${baseUrl}/`)
    .replace(/<a href="([a-z\d-]+)(#[^"]*)?"/g, '<a href="#/articles?q=$1"')
    .replaceAll("<a ", '<a target="_blank" rel="noreferrer" ');
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="article-preview" aria-label={t("preview")} tabIndex={0}>
      <div class="cluster">
        <span class="caption grow">{t("preview")}</span>
        {text !== original && (
          <Switch label={t("showOriginal")} checked={showsOriginal} onChange={showOriginal} />
        )}
      </div>
      {title && <h2 dir="auto">{title}</h2>}
      <div
        class="article-body"
        lang={language}
        dir="auto"
        dangerouslySetInnerHTML={{ __html: html }}
      />
      <LoadFailure {...preview} />
    </section>
  );
}
