// Lists the saved tests, and runs them one after the other.

import type { AssistantTest, TriedReply, TryAssistantResponse } from "@frontdesk/client/api";
import { DownloadIcon, PlayIcon, Trash2Icon } from "lucide-preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { saveBlob } from "../../../ui/files/save-blob";
import { Badge, Button, Card, ConfirmButton, IconButton, LoadFailure, Notice } from "../../kit";
import { describeFailure } from "../../problems/problem-texts";
import { type QueryState, useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";
import type { PlayTest } from "./use-trial";

interface TestListProps {
  list: QueryState<{ tests?: AssistantTest[] }>;
  play: PlayTest;
  open(test: AssistantTest, replies?: TriedReply[]): void;
}

/** A result belongs to a test's content, so an edit removes it. */
function useTestRun(tests: AssistantTest[], play: PlayTest) {
  const [results, setResults] = useState<Record<string, TryAssistantResponse>>({});
  const [running, setRunning] = useState<AssistantTest>();
  const [problem, setProblem] = useState("");
  const closing = useRef(new AbortController()).current;
  useEffect(() => () => closing.abort(), []);

  const start = async () => {
    if (running) return;
    setResults({});
    setProblem("");
    for (const test of tests) {
      setRunning(test);
      const result = await play(test).catch((error) =>
        setProblem(`${test.name}: ${describeFailure(error)}`),
      );
      if (!result || closing.signal.aborted) break;
      setResults((earlier) => ({ ...earlier, [JSON.stringify(test)]: result }));
    }
    setRunning(undefined);
  };
  const resultOf = (test: AssistantTest) => results[JSON.stringify(test)];
  return { start, running, problem, resultOf };
}

function downloadTest(test: AssistantTest): void {
  const file = { ...test, testId: undefined, conversationId: undefined, version: undefined };
  saveBlob(new Blob([JSON.stringify(file, null, 2), "\n"]), `${test.name}.json`);
}

export function TestList({ list, play, open }: TestListProps) {
  const store = useStaffStore();
  const tests = list.data?.tests ?? [];
  const { start, running, problem, resultOf } = useTestRun(tests, play);
  const total = tests.length;
  const passed = tests.filter((test) => resultOf(test)?.passed).length;
  const remove = ({ testId }: AssistantTest) =>
    store.call("DeleteAssistantTest", { testId }).then(() => list.reload());
  const runAll = total > 0 && (
    <Button aria-busy={!!running} onClick={start}>
      <PlayIcon /> {t("runAll")}
    </Button>
  );
  return (
    <Card title={t("tests")} description={t("testsHelp")} actions={runAll}>
      <LoadFailure {...list} />
      {problem && <Notice tone="bad">{problem}</Notice>}
      {total > 0 && tests.every(resultOf) && (
        <Notice tone={passed === total ? "good" : "bad"}>{t("summary", { passed, total })}</Notice>
      )}
      <ul class="row-list test-rows">
        {tests.map((test) => (
          <li key={test.testId}>
            <Button class="link-button" onClick={() => open(test, resultOf(test)?.replies)}>
              {test.name}
            </Button>
            {test === running ? <span class="spinner" /> : <Verdict result={resultOf(test)} />}
            <IconButton
              label={t("download")}
              Icon={DownloadIcon}
              onClick={() => downloadTest(test)}
            />
            <ConfirmButton
              danger
              class="icon-button"
              label={t("delete")}
              Icon={Trash2Icon}
              submit={() => remove(test)}
              describeError={describeFailure}
            >
              <p>{test.name}</p>
            </ConfirmButton>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function Verdict({ result }: { result: TryAssistantResponse | undefined }) {
  if (!result) return null;
  return (
    <Badge tone={result.passed ? "good" : "bad"}>{t(result.passed ? "passed" : "failed")}</Badge>
  );
}
