// The frequent questions, and what the team should write next.

import { Badge, Card, LoadFailure, Loading } from "../../kit";
import { routeHref } from "../../navigation/router";
import { useReport } from "../../reports/statistics/use-report";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { groupQuestions } from "./question-groups";
import { ArticleLink, ListState, QuestionLink, type ViewProps } from "./question-parts";
import { t } from "./texts";

const MAX_ROWS = { frequent: 50, unanswered: 10, foundNothing: 20 };

export function FrequentView({
  titles,
  kind = "frequent",
}: ViewProps & { kind?: "frequent" | "unanswered" }) {
  const list = useReport("ListQuestions", {});
  const { questions = [], weight = 1 } = list.data ?? {};
  const groups = groupQuestions(questions, weight, useStaffStore().serverTimeMs())
    .filter(({ articleId = "" }) => kind === "frequent" || !titles.has(articleId))
    .slice(0, MAX_ROWS[kind]);
  return (
    <Card title={t(kind)} description={t(`help.${kind}`)}>
      <ListState {...list} />
      {questions.length > 0 && groups.length === 0 && <p class="muted">{t("none")}</p>}
      <ul class="row-list question-rows">
        {groups.map(({ articleId = "", examples, count, change }) => (
          <li key={examples[0]?.conversationId}>
            <strong class="numeric">{count}×</strong>
            <div class="row-text">
              {examples.map((example) => (
                <QuestionLink key={example.conversationId} {...example} />
              ))}
            </div>
            {change !== 0 && (
              <Badge tone={change > 0 ? "info" : "neutral"}>
                {t("trend", { change: change > 0 ? `+${change}` : `−${-change}` })}
              </Badge>
            )}
            <div class="question-articles">
              {titles.has(articleId) ? (
                <ArticleLink id={articleId} titles={titles} />
              ) : (
                <WriteButton title={examples[0]?.text} />
              )}
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function WriteNextView({ titles }: ViewProps) {
  const signals = useQuery("GetHelpSignals", {});
  const { foundNothing = {}, didNotHelp = {}, wroteAnyway = {} } = signals.data ?? {};
  const searches = Object.entries(foundNothing).sort((a, b) => b[1] - a[1]);
  const failures = (id: string) => (didNotHelp[id] ?? 0) + (wroteAnyway[id] ?? 0);
  const weak = [...titles.keys()].filter(failures).sort((a, b) => failures(b) - failures(a));
  const none = signals.isLoading ? <Loading /> : signals.data && <p class="muted">{t("none")}</p>;
  return (
    <>
      <FrequentView titles={titles} kind="unanswered" />
      <LoadFailure {...signals} />
      <Card title={t("foundNothing")}>
        {searches.length === 0 && none}
        <ul class="row-list question-rows">
          {searches.slice(0, MAX_ROWS.foundNothing).map(([text, count]) => (
            <li key={text}>
              <strong class="numeric">{count}×</strong>
              <span class="row-text">{text}</span>
              <WriteButton title={text} />
            </li>
          ))}
        </ul>
      </Card>
      <Card title={t("weakArticles")}>
        {weak.length === 0 && none}
        <ul class="row-list question-rows">
          {weak.map((id) => (
            <li key={id}>
              <div class="row-text">
                <ArticleLink id={id} titles={titles} />
              </div>
              {(["didNotHelp", "wroteAnyway", "helped"] as const).map((kind) => (
                <Badge key={kind}>{t(kind, { count: signals.data?.[kind]?.[id] ?? 0 })}</Badge>
              ))}
            </li>
          ))}
        </ul>
      </Card>
    </>
  );
}

/** Passes no examples on, because no erasure would reach them in an article. */
function WriteButton({ title }: { title?: string }) {
  return (
    <a class="secondary small" href={routeHref(["articles", "new"], { title })}>
      {t("write")}
    </a>
  );
}
