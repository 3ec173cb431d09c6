// Parts that the lists of greetings, rules, questions and canned replies share.

import { ArrowDownIcon, ArrowUpIcon, ChevronRightIcon, PlusIcon } from "lucide-preact";
import type { ComponentChildren, ComponentType } from "preact";
import type { DocumentPath } from "../../document/document-path";
import { findOutdatedMarks } from "../../document/translations";
import { Badge, Button, Card, EmptyState, IconButton, Page } from "../../kit";
import { settingsHref, useWantedSetting } from "../../routing";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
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

interface ListPageProps {
  page: RulePage | "questions" | "csat" | "routes";
  description?: string;
  Icon: ComponentType;
  addLabel: string;
  add(): void;
  /** A field that narrows the rows. The list does not count as empty while it is there. */
  search?: ComponentChildren;
  /** Stands before the button that adds an item. */
  otherAction?: ComponentChildren;
  templates?: RuleTemplate[];
  children: ComponentChildren[];
}

export function ListPage({ page, search, templates = [], children, ...props }: ListPageProps) {
  const { description = t(`intro.${page}`) } = props;
  const actions = (
    <>
      {props.otherAction}
      <Button class="primary" onClick={props.add}>
        <PlusIcon /> {props.addLabel}
      </Button>
    </>
  );
  return (
    <Page title={common(`page.${page}`)} description={description} actions={actions}>
      <Card>
        {search}
        {children.length === 0 && !search ? (
          <EmptyState title={t(`empty.${page}`)} Icon={props.Icon}>
            {t(`emptyHelp.${page}`)}
          </EmptyState>
        ) : (
          <ul class="card-rows">{children}</ul>
        )}
      </Card>
      <TemplateCard
        templates={templates}
        opens={page === "questions" || page === "csat" ? "questions" : "rules"}
      />
    </Page>
  );
}

interface ItemRowProps {
  leading?: ComponentChildren;
  /** The address of the item's form, after `#/settings/`. */
  route: string;
  path: DocumentPath;
  title: string;
  summary: string;
  figure?: string | undefined;
  /** Controls at the end of the row. */
  children?: ComponentChildren;
}

export function ItemRow({ route, path, title, summary, figure, leading, children }: ItemRowProps) {
  const document = useDocument();
  const setting = useWantedSetting();
  const hasProblem = document.problemsAt(path).length > 0;
  const marks = findOutdatedMarks(document.get(path), document.draft.outdated_translations);
  return (
    <li class="rule-row cluster">
      {leading}
      <div class="rule-row-text">
        <div class="rule-row-title cluster">
          <a class="row-link" href={settingsHref(route, setting)}>
            {title}
          </a>
          {hasProblem && <Badge tone="bad">{t("hasProblem")}</Badge>}
          {Object.keys(marks).length > 0 && <Badge tone="warning">{t("hasOutdatedText")}</Badge>}
        </div>
        <p class="muted">{summary}</p>
        {figure && <p>{figure}</p>}
      </div>
      <div class="rule-row-controls">{children}</div>
      <ChevronRightIcon class="muted" />
    </li>
  );
}

export function MoveButtons({ name, move }: { name: string; move(step: -1 | 1): void }) {
  return (
    <>
      <IconButton Icon={ArrowUpIcon} label={t("moveUp", { name })} onClick={() => move(-1)} />
      <IconButton Icon={ArrowDownIcon} label={t("moveDown", { name })} onClick={() => move(1)} />
    </>
  );
}

/** Offers the templates that the site does not have yet. */
function TemplateCard(props: { templates: RuleTemplate[]; opens: keyof RuleSections }) {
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
