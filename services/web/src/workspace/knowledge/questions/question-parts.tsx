// The parts that the views of questions share.

import type { AnswerPassage, CustomerQuestion, ListQuestionsResponse } from "@frontdesk/client/api";
import { MessagesSquareIcon } from "lucide-preact";
import { EmptyState, LoadFailure, Loading } from "../../kit";
import { conversationHref, routeHref } from "../../navigation/router";
import { formatFigure } from "../../reports/statistics/report-figures";
import type { QueryState } from "../../store/use-workspace";
import { t } from "./texts";
import "./questions.css";

/** The titles of the site's articles, by their ids. */
export type ArticleTitles = ReadonlyMap<string, string>;

export interface ViewProps {
  titles: ArticleTitles;
}

export function ArticleLink({ id, titles }: ViewProps & { id: string }) {
  return titles.has(id) ? <a href={routeHref(["articles", "edit", id])}>{titles.get(id)}</a> : null;
}

export function QuestionLink({ conversationId = "", text }: CustomerQuestion) {
  return (
    <a class="question-link" href={conversationHref(conversationId)} dir="auto">
      {text}
    </a>
  );
}

/** A passage stands in buttons and options, which can hold neither links nor lists. */
export function passageWords({ text = "" }: AnswerPassage): string {
  return text
    .replace(/^\*\*(.+)\*\*$/gm, "$1 –")
    .replace(/!?\[([^\][]*)\]\([^()]*\)/g, "$1")
    .replace(/^> |\*\*|`|\\(?=\W)/gm, "")
    .replace(/\s+/g, " ");
}

export function PassageText({ passage }: { passage: AnswerPassage | undefined }) {
  if (!passage) return null;
  return (
    <span class="passage-text" dir="auto">
      {passageWords(passage)}
    </span>
  );
}

/** Says that a list loads, has failed, is empty, or is a sample. */
export function ListState({ data, ...query }: QueryState<ListQuestionsResponse>) {
  if (!data) return query.isLoading ? <Loading rows={5} /> : <LoadFailure {...query} />;
  if (!data.questions) return <EmptyState title={t("noQuestions")} Icon={MessagesSquareIcon} />;
  const { weight = 1 } = data;
  return weight > 1 ? <p class="caption">{t("sample", { weight })}</p> : null;
}

export function shareTile(title: string, part = 0, whole = 0) {
  const value = formatFigure("share", whole ? part / whole : undefined);
  return { title, value, note: t("partOf", { part, whole }) };
}
