// Says whether the assistant answers outright, how often that is right, and what a proof still needs.

import type { AssistantAccuracy } from "@frontdesk/client/api";
import type { ComponentChildren } from "preact";
import { Notice } from "../../kit";
import { formatFigure } from "../../reports/statistics/report-figures";
import { likelyRange } from "./likely-range";
import { t } from "./texts";

interface ProofProps {
  accuracy: AssistantAccuracy;
  action?: ComponentChildren;
}

export function ProofNotice({ accuracy, action }: ProofProps) {
  const { answered = 0, answeredRight = 0, wantedPercent = 0, questionsToSort = 0 } = accuracy;
  const isUnproven = !accuracy.proven;
  const answersAnyway = isUnproven && accuracy.thresholdChange !== "stopped";
  const state = answersAnyway ? "chosen" : accuracy.thresholdChange;
  const share = formatFigure("share", wantedPercent / 100);

  return (
    <Notice action={isUnproven && action}>
      {t.optional(`threshold.${state}`, { share })}{" "}
      {answered > 0 && describePrecision(answeredRight, answered)}{" "}
      {isUnproven && t("questionsToSort", { number: questionsToSort })}
    </Notice>
  );
}

function describePrecision(part: number, whole: number) {
  const [low, high] = likelyRange(part, whole);
  const range = { low: formatFigure("share", low), high: formatFigure("share", high) };
  return t("precision", { part, whole, ...range });
}
