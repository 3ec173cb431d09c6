// A chat with the assistant that can be edited, run again and saved as a test.

import type { AssistantTest, TriedReply } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import {
  Button,
  bindText,
  Card,
  Form,
  FormDialog,
  Labeled,
  Loading,
  Notice,
  Switch,
  useSeenVersion,
  useUnloadWarning,
} from "../../kit";
import { describeFailure } from "../../problems/problem-texts";
import { useStaffStore } from "../../store/use-workspace";
import { listShopAnswers, withExpectations } from "./test-edits";
import { TestTurn } from "./test-turn";
import { t } from "./texts";
import { type PlayTest, type Trial, useTrial } from "./use-trial";

const MAX_TURNS = 20;

interface TestEditorProps {
  test: AssistantTest;
  replies?: TriedReply[];
  play: PlayTest;
  close(): Promise<void>;
}

export function TestEditor({ play, close, ...opened }: TestEditorProps) {
  const trial = useTrial(opened.test, opened.replies, play);
  const { test, turns, replies, isRunning } = trial;
  const [isSaving, setSaving] = useState(false);
  const [question, setQuestion] = useState("");
  useUnloadWarning(question !== "" || JSON.stringify(test) !== JSON.stringify(opened.test));
  // A question that is typed but not asked has no reply either.
  const hasAllReplies = !isRunning && !question.trim() && replies.length === turns.length;
  const actions = turns.length > 0 && (
    <div class="cluster">
      <Button disabled={!hasAllReplies} onClick={() => setSaving(true)}>
        {t("saveTest")}
      </Button>
      <Button onClick={() => trial.run()}>{t("runAgain")}</Button>
      <Button class="ghost" onClick={close}>
        {t("startOver")}
      </Button>
    </div>
  );
  return (
    <Card title={test.name ?? t("try")} description={t("tryHelp")} actions={actions}>
      <fieldset class="stack test-turns" disabled={isRunning}>
        <Switch
          label={t("signedIn")}
          checked={!!test.signedIn}
          onChange={(signedIn) => trial.run({ signedIn })}
        />
        <ol class="stack" aria-live="polite">
          {turns.map((turn, index) => (
            <TestTurn
              key={index}
              turn={turn}
              reply={replies[index]}
              change={(next) => trial.changeTurn(index, next)}
              remove={() => trial.removeTurn(index)}
              press={index === turns.length - 1 ? trial.say : undefined}
            />
          ))}
        </ol>
        <ShopAnswers trial={trial} />
      </fieldset>
      {isRunning && <Loading rows={2} />}
      {!!trial.error && <Notice tone="bad">{describeFailure(trial.error)}</Notice>}
      {turns.length < MAX_TURNS && (
        <QuestionForm trial={trial} text={question} setText={setQuestion} />
      )}
      {isSaving && (
        <SaveDialog
          test={withExpectations(test, replies)}
          onSaved={close}
          close={() => setSaving(false)}
        />
      )}
    </Card>
  );
}

function QuestionForm(props: { trial: Trial; text: string; setText(text: string): void }) {
  const { trial, text, setText } = props;
  const ask = () => {
    if (trial.isRunning || !text.trim()) return;
    void trial.say(text.trim());
    setText("");
  };
  return (
    <Form class="cluster" submit={ask}>
      <input class="grow" type="text" aria-label={t("question")} {...bindText(text, setText)} />
      <button type="submit" class="primary" aria-busy={trial.isRunning}>
        {t("ask")}
      </button>
    </Form>
  );
}

function ShopAnswers({ trial: { test, replies, setTest } }: { trial: Trial }) {
  const answers = listShopAnswers(test, replies);
  const change = (index: number, json: string) => {
    const shopAnswers = answers.map((old, at) => (at === index ? { ...old, json } : old));
    setTest({ ...test, shopAnswers });
  };
  return answers.map(({ action = "", json }, index) => (
    <Labeled key={index} label={t("shopAnswer", { action })} help={t("shopAnswerHelp")}>
      <textarea rows={2} {...bindText(json, (text) => change(index, text))} />
    </Labeled>
  ));
}

function SaveDialog(props: { test: AssistantTest; onSaved(): Promise<void>; close(): void }) {
  const { test, onSaved, close } = props;
  const store = useStaffStore();
  const firstWords = [...(test.turns?.[0]?.customer ?? "")].slice(0, 60).join("");
  const [name, setName] = useState(test.name ?? firstWords);
  const edit = useSeenVersion(test.version ?? "none", async () => {
    const { tests } = await store.call("ListAssistantTests", {});
    const current = tests?.find(({ testId }) => testId === test.testId);
    const questions = current?.turns?.map(({ customer }) => customer) ?? [];
    return { version: current?.version, text: [current?.name, ...questions].join("\n") };
  });
  const save = async () => {
    await edit.save((expectedVersion) =>
      store.call("SaveAssistantTest", { test: { ...test, name }, expectedVersion }),
    );
    store.showToast(t("saved"));
    await onSaved();
  };
  return (
    <FormDialog title={t("saveTest")} submit={save} describeError={describeFailure} close={close}>
      <Labeled label={t("name")} help={test.conversationId && t("erasedWithConversation")}>
        <input type="text" required maxLength={100} {...bindText(name, setName)} />
      </Labeled>
      {edit.conflict}
    </FormDialog>
  );
}
