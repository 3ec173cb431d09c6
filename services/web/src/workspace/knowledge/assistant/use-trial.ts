// The test in the editor, and the replies that still belong to it.

import type {
  AssistantTest,
  AssistantTestTurn,
  TriedReply,
  TryAssistantResponse,
} from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";

export type PlayTest = (test: AssistantTest) => Promise<TryAssistantResponse>;
export type Trial = ReturnType<typeof useTrial>;

/** Plays the test at once, unless its replies are known. */
export function useTrial(first: AssistantTest, known: TriedReply[] | undefined, play: PlayTest) {
  const [test, setTest] = useState(first);
  const [replies, setReplies] = useState(known ?? []);
  const [isRunning, setRunning] = useState(false);
  const [error, setError] = useState<unknown>();
  const { turns = [] } = test;

  const run = async (change: AssistantTest = {}) => {
    if (isRunning) return;
    const next = { ...test, ...change };
    setTest(next);
    setError(undefined);
    if (!next.turns?.length) return setReplies([]);

    setRunning(true);
    await play(next).then(
      (result) => setReplies(result.replies ?? []),
      (failure) => {
        setReplies([]);
        setError(failure);
      },
    );
    setRunning(false);
  };
  useEffect(() => void (known ?? run()), []);

  const changeTurn = (index: number, turn: AssistantTestTurn) => {
    const kept = turn.customer === turns[index]?.customer ? replies : replies.slice(0, index);
    setReplies(kept.map((reply, at) => (at === index ? { ...reply, unmet: undefined } : reply)));
    setTest({ ...test, turns: turns.map((old, at) => (at === index ? turn : old)) });
  };
  const say = (customer: string) => run({ turns: [...turns, { customer }] });
  const removeTurn = (index: number) => run({ turns: turns.filter((_, at) => at !== index) });
  return { test, turns, replies, isRunning, error, setTest, run, say, changeTurn, removeTurn };
}
