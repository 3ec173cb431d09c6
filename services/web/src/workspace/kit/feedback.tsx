// Parts that tell a state: empty, loading, failed, or worth a look.

import {
  CircleAlertIcon,
  CircleCheckIcon,
  InfoIcon,
  StarIcon,
  TriangleAlertIcon,
} from "lucide-preact";
import type { ComponentChildren, ComponentType } from "preact";
import { Button } from "../../ui/buttons";
import { requestErrorText } from "../problems/request-error-texts";
import { t } from "./texts";

const TONE_ICONS = {
  neutral: InfoIcon,
  info: InfoIcon,
  good: CircleCheckIcon,
  warning: TriangleAlertIcon,
  bad: CircleAlertIcon,
};

export type Tone = keyof typeof TONE_ICONS;

interface ToneProps {
  tone?: Tone;
  children: ComponentChildren;
}

export function Badge({ tone = "neutral", children }: ToneProps) {
  return (
    <span class="badge" data-tone={tone}>
      {children}
    </span>
  );
}

export function RatingBadge({ score = 0 }: { score?: number }) {
  const lowTone = score === 3 ? "warning" : "bad";
  return (
    <Badge tone={score > 3 ? "good" : lowTone}>
      <StarIcon role="img" aria-label={t("rating")} /> {score}/5
    </Badge>
  );
}

export function Notice({
  tone = "info",
  action,
  children,
}: ToneProps & { action?: ComponentChildren }) {
  const Icon = TONE_ICONS[tone];
  return (
    <div class="callout" data-tone={tone} role={tone === "bad" ? "alert" : "status"}>
      <Icon />
      <div>{children}</div>
      {action}
    </div>
  );
}

export function ProblemText({ children }: { children: ComponentChildren }) {
  return (
    <p class="field-problem">
      <CircleAlertIcon /> <span>{children}</span>
    </p>
  );
}

interface EmptyStateProps {
  title: string;
  Icon?: ComponentType;
  action?: ComponentChildren;
  children?: ComponentChildren;
}

export function EmptyState({ title, Icon, action, children }: EmptyStateProps) {
  return (
    <div class="empty-state">
      {Icon && (
        <span class="empty-state-icon">
          <Icon />
        </span>
      )}
      <strong>{title}</strong>
      {children && <div class="muted">{children}</div>}
      {action}
    </div>
  );
}

export function Loading({ rows = 3 }: { rows?: number }) {
  return (
    <div class="skeleton" role="progressbar" aria-label={t("loading")}>
      {Array.from({ length: rows }, (_, row) => (
        <span key={row} />
      ))}
    </div>
  );
}

/** Shows why a call failed, and nothing while it has not. */
export function LoadFailure({ error, reload }: { error: unknown; reload(): void }) {
  if (!error) return null;
  const retry = (
    <Button class="secondary small" onClick={() => reload()}>
      {t("tryAgain")}
    </Button>
  );
  return (
    <Notice tone="bad" action={retry}>
      {requestErrorText(error)}
    </Notice>
  );
}
