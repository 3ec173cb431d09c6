// Parts that the lists of greetings, rules, questions and canned replies share.

import type { ComponentChildren } from "preact";
import { PlusIcon } from "../admin-icons";
import { useAdmin } from "../admin-store";
import type { DocumentPath } from "../document/document-path";
import { Badge, Button, Card } from "../kit";
import { pageHref } from "../routing";
import type { Rule, RulePage, RuleSections } from "./rule-document";
import { pageOfRule } from "./rule-document";
import type { RuleTemplate } from "./rule-templates";
import { t } from "./texts";
import { useAddToDraft, useRuleContext } from "./use-rule-editing";
import "./rules.css";

/** The rules of one page, each with its place in the document. */
export function useListedRules(page: RulePage): { rule: Rule; path: DocumentPath }[] {
  const all = useRuleContext().rules.map((rule, index) => ({ rule, path: ["rules", index] }));
  return all.filter(({ rule }) => pageOfRule(rule) === page);
}

export function AddButton({ label, add }: { label: string; add(): void }) {
  return (
    <Button class="primary" onClick={add}>
      <PlusIcon /> {label}
    </Button>
  );
}

interface ItemRowProps {
  /** The address of the item's form, after `#/`. */
  route: string;
  path: DocumentPath;
  title: string;
  summary: string;
  figure?: string | undefined;
  /** Controls at the end of the row. */
  children?: ComponentChildren;
}

export function ItemRow({ route, path, title, summary, figure, children }: ItemRowProps) {
  const hasProblem = useAdmin().document.problemsAt(path).length > 0;
  return (
    <li class="rule-row">
      <div class="rule-row-text">
        <div class="rule-row-title">
          <a href={pageHref(route)}>{title}</a>
          {hasProblem && <Badge tone="bad">{t("hasProblem")}</Badge>}
        </div>
        <p class="muted">{summary}</p>
        {figure && <p class="rule-row-figure">{figure}</p>}
      </div>
      <div class="rule-row-controls">{children}</div>
    </li>
  );
}

/** Offers the templates that the site does not have yet. */
export function TemplateCard(props: { templates: RuleTemplate[]; opens: keyof RuleSections }) {
  const { templates, opens } = props;
  const addToDraft = useAddToDraft();
  const names = useRuleContext()[opens].map(({ name }) => name);
  const offered = templates.filter((template) => !names.includes(template[opens][0]?.name ?? ""));
  if (offered.length === 0) return null;
  return (
    <Card title={t("templatesTitle")} description={t("templatesHelp")}>
      <ul class="rule-templates">
        {offered.map((template) => (
          <li key={template.title}>
            <button type="button" onClick={() => addToDraft(template, opens)}>
              <PlusIcon />
              <strong>{template.title}</strong>
              <span class="muted">{template.description}</span>
            </button>
          </li>
        ))}
      </ul>
    </Card>
  );
}
