// Sorts the customers' questions with one key for each, and shows how often the assistant is right.

import type { CustomerQuestion } from "@frontdesk/client/api";
import { CheckCheckIcon } from "lucide-preact";
import { useEffect, useRef, useState } from "preact/hooks";
import {
  Button,
  Card,
  Dialog,
  EmptyState,
  Keys,
  LoadFailure,
  Loading,
  OptionList,
  Segments,
} from "../../kit";
import { useCommands } from "../../navigation/commands";
import { navigate, routeHref, useRoute } from "../../navigation/router";
import { FigureTiles } from "../../reports/statistics/figure-tiles";
import { useReport } from "../../reports/statistics/use-report";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { type AnswerChoice, PassagePicker } from "./passage-picker";
import { ProofNotice } from "./proof-notice";
import { distinctQuestions } from "./question-groups";
import { ListState, PassageText, QuestionLink, shareTile, type ViewProps } from "./question-parts";
import { t } from "./texts";

/** A test fits the matcher five times, so it waits for a pause in the sorting. */
const TEST_DELAY_MS = 3_000;

interface SortProps extends ViewProps {
  /** Resolves to `undefined` after a failure. */
  save(question: CustomerQuestion, choice: AnswerChoice & { undo?: boolean }): Promise<unknown>;
}

export function SortView({ titles }: ViewProps) {
  const store = useStaffStore();
  const list = useRoute().query.get("list") === "sorted" ? "sorted" : "toSort";
  const [changes, setChanges] = useState(0);
  const lastCall = useRef<Promise<unknown>>(Promise.resolve());
  // Calls take turns, so that Undo never overtakes its choice.
  const save: SortProps["save"] = ({ conversationId }, choice) => {
    const call = () =>
      store.attempt(() => store.call("SortQuestion", { conversationId, ...choice }));
    lastCall.current = lastCall.current.then(call).finally(() => setChanges((count) => count + 1));
    return lastCall.current;
  };
  const Questions = list === "sorted" ? SortedQuestions : UnsortedQuestions;
  return (
    <>
      <div class="cluster">
        <Segments
          label={t("show")}
          value={list}
          options={(["toSort", "sorted"] as const).map((value) => ({ value, label: t(value) }))}
          onChange={(list) => navigate(routeHref(["articles", "sort"], { list }))}
        />
      </div>
      <Questions titles={titles} save={save} />
      <AccuracyCard changes={changes} />
    </>
  );
}

function UnsortedQuestions({ titles, save }: SortProps) {
  const list = useReport("ListQuestions", { withPassages: true });
  const [done, setDone] = useState<CustomerQuestion[]>([]);
  const [isPicking, setPicking] = useState(false);
  const [pickedArticles, pickPassageOf] = useState<AnswerChoice[]>();
  const open = distinctQuestions(list.data?.questions).filter(
    (one) => !one.sorted && !done.includes(one),
  );
  const [question, previous] = [open[0], done.at(-1)];
  const putBack = (one: CustomerQuestion) => setDone((all) => all.filter((other) => other !== one));
  const skip = () => setDone([...done, ...open.slice(0, 1)]);
  const choose = async ({ articleId, passageId }: AnswerChoice) => {
    skip();
    if (question && !(await save(question, { articleId, passageId }))) putBack(question);
  };
  const undo = async () => previous && (await save(previous, { undo: true })) && putBack(previous);
  const passages = question?.passages ?? [];
  const choices = [
    ...passages.map((passage, place) => ({
      key: `${place + 1}`,
      title: titles.get(passage.articleId ?? "") ?? "…",
      run: () => choose(passage),
    })),
    passages[0] && { key: "p", title: t("otherPassage"), run: () => pickPassageOf(passages) },
    question && { key: "a", title: t("otherArticle"), run: () => setPicking(true) },
    question && { key: "n", title: t("noArticle"), run: () => choose({}) },
    question && { key: "s", title: t("skip"), run: skip },
    previous && { key: "u", title: t("undo"), run: undo },
  ].filter((choice) => choice !== undefined);
  useCommands(
    t("toSort"),
    choices.map(({ key, ...rest }) => ({ ...rest, id: `sort-${key}`, keys: [key] })),
  );
  if (!list.data) return <ListState {...list} />;
  const options = [...titles].map(([value, label]) => ({ value, label }));
  const close = () => setPicking(false);
  return (
    <Card
      title={question && t("whichPassage")}
      description={t("remaining", { count: open.length })}
    >
      {question ? (
        <p class="sorted-question" aria-live="polite">
          <QuestionLink {...question} />
        </p>
      ) : (
        <EmptyState title={t("nothingToSort")} Icon={CheckCheckIcon}>
          {t("noQuestionsHelp")}
        </EmptyState>
      )}
      <div class="cluster sort-choices">
        {choices.map(({ key, title, run }, place) => (
          <Button key={key} class={passages[place] ? "secondary" : "ghost"} onClick={run}>
            <Keys keys={key.toUpperCase()} />
            <span>
              {title} <PassageText passage={passages[place]} />
            </span>
          </Button>
        ))}
      </div>
      {isPicking && (
        <Dialog title={t("whichArticle")} layout="palette" close={close}>
          <OptionList
            label={t("whichArticle")}
            options={options}
            onPick={(articleId) => pickPassageOf([{ articleId }])}
            close={close}
          />
        </Dialog>
      )}
      {pickedArticles && (
        <PassagePicker
          articles={pickedArticles}
          titles={titles}
          choose={choose}
          close={() => pickPassageOf(undefined)}
        />
      )}
    </Card>
  );
}

function SortedQuestions({ titles, save }: SortProps) {
  const list = useReport("ListQuestions", { sorted: true, withPassages: true });
  return (
    <Card title={t("tested")}>
      <ListState {...list} />
      <ul class="row-list">
        {list.data?.questions?.map((question) => (
          <li key={question.conversationId}>
            <div class="row-text">
              <QuestionLink {...question} />
              <span class="muted">{titles.get(question.articleId ?? "") ?? t("noArticle")}</span>
              <PassageText passage={question.passages?.[0]} />
            </div>
            <Button
              class="ghost small"
              onClick={() => save(question, { undo: true }).then(list.reload)}
            >
              {t("undo")}
            </Button>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function AccuracyCard({ changes }: { changes: number }) {
  const { data, error, isLoading, reload } = useQuery("GetAssistantAccuracy", {});
  useEffect(() => {
    const timer = changes && setTimeout(reload, TEST_DELAY_MS);
    return () => clearTimeout(timer);
  }, [changes]);
  const { tested = 0, answeredRight = 0 } = data ?? {};
  const tiles = [
    shareTile(t("answeredRight"), answeredRight, tested),
    shareTile(t("fittingMenus"), data?.fittingMenus, tested),
    shareTile(t("handedOver"), data?.handedOver, tested),
    { ...shareTile(t("wrong"), data?.wrong, tested), hint: t("wrongHelp") },
  ];
  return (
    <Card title={t("accuracy")} description={t("accuracyHelp")}>
      {isLoading ? <Loading /> : <LoadFailure error={error} reload={reload} />}
      {tested > 0 && <FigureTiles tiles={tiles} />}
      {data && <ProofNotice accuracy={data} />}
    </Card>
  );
}
