// The counts of a greeting, and what they say about its variants.

import type { InvitationResult, InvitationVariantResult } from "@frontdesk/client/api";
import { PAGE_LANGUAGE } from "../../page-language";
import { Card } from "../kit";
import { t } from "./texts";

const CONTROL_GROUP = "nothing";

const numbers = new Intl.NumberFormat(PAGE_LANGUAGE);
const percent = new Intl.NumberFormat(PAGE_LANGUAGE, {
  style: "percent",
  maximumFractionDigits: 1,
});

function variantName(variant = ""): string {
  return variant === CONTROL_GROUP
    ? t("noGreeting")
    : t("variant", { letter: variant.toUpperCase() });
}

/** The counts of the visitors who saw a text. */
export function describeTotals(result: InvitationResult | undefined): string | undefined {
  const greeted = result?.variants?.filter(({ variant }) => variant !== CONTROL_GROUP);
  if (!greeted) return undefined;
  const sum = (step: "shown" | "clicked" | "started") =>
    greeted.reduce((total, counts) => total + (counts[step] ?? 0), 0);
  return t("totals", { shown: sum("shown"), clicked: sum("clicked"), started: sum("started") });
}

export function describeVerdicts({ variants = [] }: InvitationResult): string[] {
  const verdicts = variants.flatMap(({ variant, betterThan = [] }) =>
    betterThan.map((other) =>
      t("better", { better: variantName(variant), worse: variantName(other) }),
    ),
  );
  if (verdicts.length > 0) return verdicts;
  return [variants.length > 1 ? t("tooEarly") : t("nothingToCompare")];
}

export function GreetingResults({ result }: { result: InvitationResult }) {
  const variants = result.variants ?? [];
  const scale = Math.max(0.01, ...variants.map(({ chatRate }) => Number(chatRate?.high ?? 0)));
  return (
    <Card title={t("results")} description={t("resultsHelp")}>
      <ul class="variant-results">
        {variants.map((counts) => (
          <VariantRow key={counts.variant} counts={counts} scale={scale} />
        ))}
      </ul>
      <div class="variant-verdicts" data-clear={!result.tooEarlyToTell}>
        {describeVerdicts(result).map((verdict) => (
          <p key={verdict}>{verdict}</p>
        ))}
      </div>
    </Card>
  );
}

function VariantRow({ counts, scale }: { counts: InvitationVariantResult; scale: number }) {
  const { variant, shown = 0, clicked = 0, started = 0, chatRate } = counts;
  const [low = 0, rate = 0, high = 0] = [chatRate?.low, chatRate?.rate, chatRate?.high].map(
    (share) => Number(share ?? 0),
  );
  const position = (share: number) => `${(share / scale) * 100}%`;
  const steps = { shown, ...(variant !== CONTROL_GROUP && { clicked }), started };
  return (
    <li>
      <div class="variant-heading">
        <strong>{variantName(variant)}</strong>
        {chatRate && (
          <span>
            <strong>{percent.format(rate)}</strong>{" "}
            <span class="muted">
              {t("likelyRange", { low: percent.format(low), high: percent.format(high) })}
            </span>
          </span>
        )}
      </div>
      {chatRate && (
        <svg class="variant-interval" aria-hidden="true">
          <line x1="0" x2="100%" y1="50%" y2="50%" />
          <line class="variant-range" x1={position(low)} x2={position(high)} y1="50%" y2="50%" />
          <circle cx={position(rate)} cy="50%" r="5" />
        </svg>
      )}
      <dl class="variant-counts">
        {Object.entries(steps).map(([step, count]) => (
          <div key={step}>
            <dt>{t(`step.${step as keyof typeof steps}`)}</dt>
            <dd>{numbers.format(count)}</dd>
          </div>
        ))}
      </dl>
    </li>
  );
}
