// Shows how often the rules of the draft would have fired in the last 30 days.

import { HttpError, type TriedRule, type TryRulesResponse } from "@frontdesk/client/api";
import { useEffect, useRef, useState } from "preact/hooks";
import { describeTime } from "../../../language/dates";
import { Card } from "../../kit";
import { useSettings } from "../../settings-store";
import type { Rule } from "./rule-document";
import { t } from "./texts";

/** A trial reads many conversations, so it waits until the person pauses. */
const PAUSE_MS = 700;

export interface RuleTrial {
  /** Absent if the call failed. */
  answer?: TryRulesResponse;
  /** The call failed because the draft is invalid. */
  hasProblems?: boolean;
  /** False while the draft is newer than the answer. */
  isCurrent: boolean;
}

export function useRuleTrial(isNeeded: boolean): RuleTrial {
  const settings = useSettings();
  const { draft } = settings.document;
  const [outcome, setOutcome] = useState<{ draft: unknown } & Omit<RuleTrial, "isCurrent">>();
  // The server allows each person only two long queries at once.
  const previousTrial = useRef(Promise.resolve());
  const isFirst = outcome === undefined;
  useEffect(() => {
    if (!isNeeded) return;
    let isCurrent = true;
    const tryDraft = async () => {
      if (!isCurrent) return;
      const result = await settings.staff
        .call("TryRules", { document: JSON.stringify(draft), prune: true })
        .then(
          (answer) => ({ answer }),
          (error) => ({ hasProblems: error instanceof HttpError && error.problems.length > 0 }),
        );
      if (isCurrent) setOutcome({ draft, ...result });
    };
    const start = () => {
      previousTrial.current = previousTrial.current.then(tryDraft);
    };
    const timer = setTimeout(start, isFirst ? 0 : PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [settings, draft, isNeeded]);
  return { ...outcome, isCurrent: outcome?.draft === draft };
}

function findTriedRule({ answer }: RuleTrial, rule: Rule): TriedRule | undefined {
  if (rule.disabled) return undefined;
  return answer?.rules?.find(({ name, isReplayable }) => name === rule.name && isReplayable);
}

/** Nothing if there is no figure for this rule. */
export function describeFirings(trial: RuleTrial, rule: Rule): string | undefined {
  const tried = findTriedRule(trial, rule);
  if (!tried) return undefined;
  const count = tried.firedCount ?? 0;
  const chats = trial.answer?.conversationCount ?? 0;
  return trial.answer?.isPartial ? t("firedInNewest", { count, chats }) : t("fired", { count });
}

function explainMissingFigure({ hasProblems, isCurrent }: RuleTrial, rule: Rule): string {
  if (rule.disabled) return t("trialOff");
  if (!isCurrent) return t("trialRunning");
  return hasProblems ? t("trialProblems") : t("trialFailed");
}

export function RuleTrialCard({ trial, rule }: { trial: RuleTrial; rule: Rule }) {
  const figure = describeFirings(trial, rule);
  const examples = findTriedRule(trial, rule)?.examples ?? [];
  return (
    <Card title={t("trialTitle")} description={t("trialHelp")}>
      <p role="status" class={figure && trial.isCurrent ? "trial-figure" : "trial-figure muted"}>
        {figure ?? explainMissingFigure(trial, rule)}
      </p>
      {examples.length > 0 && (
        <ul class="trial-examples" aria-label={t("trialExamples")}>
          {examples.map(({ at = "", visitorName }, index) => (
            <li key={index}>
              <span>{visitorName || t("unnamedVisitor")}</span>
              <time class="muted" dateTime={at}>
                {describeTime(at)}
              </time>
            </li>
          ))}
        </ul>
      )}
    </Card>
  );
}
