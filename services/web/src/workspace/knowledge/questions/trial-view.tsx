// Tries the assistant with a chat, with the saved tests, and with the questions of the last 30 days.

import type { CustomerQuestion } from "@frontdesk/client/api";
import { Badge, Card } from "../../kit";
import { routeHref, useRoute } from "../../navigation/router";
import { FigureTiles } from "../../reports/statistics/figure-tiles";
import { useReport } from "../../reports/statistics/use-report";
import { AssistantTests } from "../assistant/assistant-tests";
import { distinctQuestions } from "./question-groups";
import {
  ArticleLink,
  ListState,
  PassageText,
  QuestionLink,
  shareTile,
  type ViewProps,
} from "./question-parts";
import { t } from "./texts";

const OUTCOMES = [
  { name: "answer", tone: "good" },
  { name: "offer", tone: "info" },
  { name: "hand_over", tone: "neutral" },
] as const;

export function TrialView({ titles }: ViewProps) {
  return (
    <>
      <AssistantTests />
      <ReplayCard titles={titles} />
    </>
  );
}

function Outcome({ question, titles }: ViewProps & { question: CustomerQuestion }) {
  const outcome = OUTCOMES.find(({ name }) => name === question.outcome) ?? OUTCOMES[2];
  return (
    <div class="cluster question-outcome">
      <Badge tone={outcome.tone}>{t(`outcome.${outcome.name}`)}</Badge>
      {question.matchedArticleIds?.map((id) => (
        <ArticleLink key={id} id={id} titles={titles} />
      ))}
    </div>
  );
}

function ReplayCard({ titles }: ViewProps) {
  const shown = useRoute().query.get("replay");
  const list = useReport("ListQuestions", shown ? { replay: true, withPassages: true } : undefined);
  const all = list.data?.questions ?? [];
  const select = (name: string | null) =>
    all.filter((one) => name === "all" || name === one.outcome);
  const href = (replay: string) => routeHref(["articles", "assistant"], { replay });
  const tiles = OUTCOMES.map(({ name }) => ({
    ...shareTile(t(`outcome.${name}`), select(name).length, all.length),
    href: href(name),
  }));
  const total = { title: t("questions"), value: `${all.length}`, href: href("all") };
  const start = !shown && (
    <a class="secondary" href={total.href}>
      {t("startReplay")}
    </a>
  );
  return (
    <Card title={t("replay")} description={t("replayHelp")} actions={start}>
      <ListState {...list} />
      {all.length > 0 && <FigureTiles tiles={[total, ...tiles]} />}
      <ul class="row-list question-rows">
        {distinctQuestions(select(shown)).map((question) => (
          <li key={question.conversationId}>
            <div class="row-text">
              <QuestionLink {...question} />
              <Outcome question={question} titles={titles} />
              {question.outcome === "answer" && <PassageText passage={question.passages?.[0]} />}
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}
