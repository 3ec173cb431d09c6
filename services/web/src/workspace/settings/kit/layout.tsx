// The frame of a page, and the boxes in it.

import type { ComponentChildren, ComponentType } from "preact";
import { useEffect } from "preact/hooks";
import { Button } from "../../../ui/buttons";
import { BackIcon } from "../../../ui/icons";
import { describeFailure } from "../admin-store";
import { t } from "../texts";
import { ProblemText } from "./field";

interface SectionProps {
  description?: ComponentChildren;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

interface PageProps extends SectionProps {
  title: string;
  back?: { href: string; label: string };
  /** For a page with a preview beside its form, or with a large table. */
  wide?: boolean;
}

export function Page({ title, description, actions, back, wide, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · Frontdesk`;
  }, [title]);
  return (
    <div class="admin-page" data-wide={wide}>
      {back && (
        <a class="back-link" href={back.href}>
          <BackIcon /> {back.label}
        </a>
      )}
      <div class="section-heading">
        <div>
          <h1>{title}</h1>
          {description && <p class="muted">{description}</p>}
        </div>
        {actions && <div class="section-actions">{actions}</div>}
      </div>
      {children}
    </div>
  );
}

export function Card({ title, description, actions, children }: SectionProps & { title?: string }) {
  return (
    <section class="card">
      {(title || actions) && (
        <div class="section-heading">
          <div>
            {title && <h2>{title}</h2>}
            {description && <p class="muted">{description}</p>}
          </div>
          {actions && <div class="section-actions">{actions}</div>}
        </div>
      )}
      {children}
    </section>
  );
}

/** Puts fields side by side while there is room. */
export function FieldRow({ children }: { children: ComponentChildren }) {
  return <div class="field-row">{children}</div>;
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

interface BadgeProps {
  tone?: "neutral" | "good" | "warning" | "bad";
  children: ComponentChildren;
}

export function Badge({ tone = "neutral", children }: BadgeProps) {
  return (
    <span class="tone-badge" data-tone={tone}>
      {children}
    </span>
  );
}

/** Shows why `useAdminCall` failed, and nothing while it has not. */
export function LoadFailure({ error, reload }: { error: unknown; reload(): void }) {
  if (!error) return null;
  return (
    <div class="load-failure" role="alert">
      <ProblemText>{describeFailure(error)}</ProblemText>
      <Button onClick={reload}>{t("tryAgain")}</Button>
    </div>
  );
}
