// The counts of a greeting, and what they say about its variants.

import type { InvitationResult } from "@frontdesk/client/api";
import { GroupResults, variantName } from "../../../reports/statistics/goals/group-results";
import { Card } from "../../kit";
import { t } from "./texts";

const CONTROL_GROUP = "nothing";

/** The counts of the visitors who saw a text. */
export function describeTotals(result: InvitationResult | undefined): string | undefined {
  const greeted = result?.variants?.filter(({ variant }) => variant !== CONTROL_GROUP);
  if (!greeted) return undefined;
  const sum = (step: "shown" | "clicked" | "started") =>
    greeted.reduce((total, counts) => total + (counts[step] ?? 0), 0);
  return t("totals", { shown: sum("shown"), clicked: sum("clicked"), started: sum("started") });
}

export function GreetingResults({ result: { variants = [] } }: { result: InvitationResult }) {
  const verdicts = variants.flatMap(({ variant, betterThan = [] }) =>
    betterThan.map((other) =>
      t("better", { better: variantName(variant), worse: variantName(other) }),
    ),
  );
  const groups = variants.map(({ variant, chatRate, shown = 0, clicked = 0, started = 0 }) => {
    const clicks = variant !== CONTROL_GROUP && { [t("step.clicked")]: clicked };
    const figures = { [t("step.shown")]: shown, ...clicks, [t("step.started")]: started };
    return { variant, interval: chatRate, figures };
  });
  return (
    <Card title={t("results")} description={t("resultsHelp")}>
      <GroupResults {...{ groups, verdicts }} caveat={groups.length < 2 && t("nothingToCompare")} />
    </Card>
  );
}
