// The report Goals: how often each group of visitors reaches a goal, and which wording does better.

import type { GroupComparison } from "@frontdesk/client/api";
import { TargetIcon } from "lucide-preact";
import { useEffect } from "preact/hooks";
import { Card, EmptyState, LoadFailure, Loading } from "../../../kit";
import { FigureTiles } from "../figure-tiles";
import { QuerySelect } from "../query-fields";
import { parseScope, readChoice } from "../report-address";
import { PeriodFields } from "../report-toolbar";
import { useReport } from "../use-report";
import { GroupResults, numbers, variantName } from "./group-results";
import { t } from "./texts";

/** A gateway stores its counts every 5 s, so the first answer may lack a trial order. */
const SECOND_LOAD_MS = 6_000;

export function GoalsView({ query, nowMs }: { query: URLSearchParams; nowMs: number }) {
  const scope = parseScope(new URLSearchParams(`zone=UTC&${query}`), nowMs);
  const { request } = scope;
  const results = useReport("GetGoalResults", request && { from: request.from, to: request.to });
  useEffect(() => {
    const timer = setTimeout(results.reload, SECOND_LOAD_MS);
    return () => clearTimeout(timer);
  }, []);
  const comparisons = results.data?.comparisons ?? [];
  const goals = [...new Set(comparisons.flatMap(({ goal }) => goal ?? []))];
  const goal = readChoice("goal", [goals[0] ?? "", ...goals]);
  const shown = comparisons.filter((one) => !one.goal || one.goal === goal);
  const all = shown[0]?.groups?.find(({ variant }) => variant === "all");
  const totals = [
    { title: t("timesReached"), value: numbers.format(all?.successes ?? 0) },
    { title: t("value"), value: numbers.format(all?.value ?? 0) },
  ];
  const options = goals.map((name) => [name, name] as const);
  return (
    <>
      <div class="cluster figure-toolbar">
        <PeriodFields scope={scope} />
        {goal && <QuerySelect name="goal" label={t("goal")} value={goal} options={options} />}
        <span class="muted">{t("utcDays")}</span>
      </div>
      <LoadFailure {...results} />
      {results.isLoading && !results.data && <Loading rows={6} />}
      {all && <FigureTiles tiles={totals} />}
      <div class="report-plots" aria-busy={results.isLoading}>
        {shown.map((one) => (
          <ComparisonCard key={`${one.goal} ${one.rule}`} {...one} />
        ))}
      </div>
      {results.data && !goal && (
        <EmptyState title={t("noGoals")} Icon={TargetIcon}>
          {t("noGoalsHelp")} <code>frontdesk("goal", "purchase", 49.9)</code>
        </EmptyState>
      )}
    </>
  );
}

function ComparisonCard({ rule, goal, groups: results = [] }: GroupComparison) {
  const compared = results.filter(({ variant }) => variant !== "all");
  const groups = compared.map(({ variant, rate, size = 0, successes = 0, value = 0 }) => {
    const values = value > 0 && { [t("value")]: value, [t("valueEach")]: value / (size || 1) };
    const figures = goal
      ? { [t("visitors")]: size, [t("reached")]: successes, ...values }
      : { [t("ratings")]: size, [t("satisfied")]: successes };
    return { variant, interval: rate, figures };
  });
  const verdicts = compared.flatMap(({ variant, betterThan = [] }) =>
    betterThan.map((other) =>
      t("better", { better: variantName(variant), worse: variantName(other) }),
    ),
  );
  const title = rule ? `${rule} · ${goal ?? "CSAT"}` : t("conversion");
  return (
    <Card title={title} description={goal ? t("goalHelp") : t("ratingHelp")}>
      <GroupResults {...{ groups, verdicts }} caveat={!rule && t("noProof")} />
    </Card>
  );
}
