// Shows groups of visitors, with their confidence intervals on one scale.

import type { ConfidenceInterval } from "@frontdesk/client/api";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { t } from "./texts";
import "./group-results.css";

interface ShownGroup {
  variant: string | undefined;
  interval: ConfidenceInterval | undefined;
  figures: Record<string, number>;
}

export const numbers = new Intl.NumberFormat(PAGE_LANGUAGE, {
  minimumFractionDigits: 2,
  maximumFractionDigits: 2,
  trailingZeroDisplay: "stripIfInteger",
});
const percent = new Intl.NumberFormat(PAGE_LANGUAGE, {
  style: "percent",
  maximumFractionDigits: 1,
});

export function variantName(variant = ""): string {
  return t.optional(`group.${variant}`) ?? t("variant", { letter: variant.toUpperCase() });
}

/** `caveat` stands in the place of the verdicts while there are none. */
export function GroupResults(props: {
  groups: ShownGroup[];
  verdicts: string[];
  caveat?: string | false;
}) {
  const { groups, verdicts, caveat } = props;
  const scale = Math.max(0.01, ...groups.map(({ interval }) => interval?.high ?? 0));
  return (
    <>
      <ul class="variant-results">
        {groups.map((group) => (
          <GroupRow key={group.variant} {...group} scale={scale} />
        ))}
      </ul>
      <div class="variant-verdicts" data-clear={verdicts.length > 0}>
        {(verdicts[0] ? verdicts : [caveat || t("tooEarly")]).map((verdict) => (
          <p key={verdict}>{verdict}</p>
        ))}
      </div>
    </>
  );
}

function GroupRow({ variant, interval, figures, scale }: ShownGroup & { scale: number }) {
  const { low = 0, rate = 0, high = 0 } = interval ?? {};
  const position = (share: number) => `${(share / scale) * 100}%`;
  return (
    <li>
      <div class="variant-heading">
        <strong>{variantName(variant)}</strong>
        {interval && (
          <span>
            <strong>{percent.format(rate)}</strong>{" "}
            <span class="muted">
              {t("likelyRange", { low: percent.format(low), high: percent.format(high) })}
            </span>
          </span>
        )}
      </div>
      {interval && (
        <svg class="variant-interval" aria-hidden="true">
          <line x1="0" x2="100%" y1="50%" y2="50%" />
          <line class="variant-range" x1={position(low)} x2={position(high)} y1="50%" y2="50%" />
          <circle cx={position(rate)} cy="50%" r="5" />
        </svg>
      )}
      <dl class="variant-counts">
        {Object.entries(figures).map(([label, figure]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{numbers.format(figure)}</dd>
          </div>
        ))}
      </dl>
    </li>
  );
}
