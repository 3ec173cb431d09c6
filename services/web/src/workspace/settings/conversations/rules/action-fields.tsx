// The actions of a rule, or of the answer to a question.

import type { DocumentPath } from "../../document/document-path";
import { settingName } from "../../document/site-schema";
import { FieldGroup, ListEditor, SelectField, TextField } from "../../kit";
import { useDocument } from "../../settings-store";
import {
  EmailActionFields,
  PriorityActionFields,
  SenderField,
  SnoozeActionFields,
  useAddEmailTemplate,
} from "./action-value-fields";
import { AddMenu, VisitorTextField } from "./form-parts";
import {
  type ActionKind,
  isActionKind,
  type RuleAction,
  type RuleContext,
  splitAction,
} from "./rule-document";
import { questionTitle, queueTitle, shorten, webhookTitle } from "./rule-sentences";
import { t } from "./texts";
import { useRuleContext } from "./use-rule-editing";

const MAX_ACTIONS = 8;
const REPEATABLE_ACTIONS: readonly ActionKind[] = ["message", "tag"];
/** Nothing can follow them. */
const FINAL_ACTIONS: readonly string[] = ["snooze", "resolve", "discard"];

interface ActionFieldsProps {
  /** The place of the list in the document. */
  path: DocumentPath;
  allowed: readonly ActionKind[];
  /** The question that these actions follow. It is not offered as the next one. */
  askedQuestion?: string;
}

function createAction(kind: ActionKind, site: RuleContext, addEmail: () => string): RuleAction {
  if (kind === "notify" || kind === "transcript") return kind;
  if (kind === "resolve" || kind === "discard") return kind;
  if (kind === "email") return { email: Object.keys(site.email?.templates ?? {})[0] ?? addEmail() };
  const values = {
    message: {},
    ask: site.questions[0]?.name,
    tag: "",
    priority: "5m",
    queue: site.queues[0]?.name,
    webhook: site.webhooks?.[0]?.name,
    snooze: "1d",
  };
  return { [kind]: values[kind] };
}

function actionLabel(action: RuleAction): string {
  const [kind] = splitAction(action);
  return isActionKind(kind) ? t(`action.${kind}`) : kind;
}

export function ActionFields({ path, allowed, askedQuestion }: ActionFieldsProps) {
  const document = useDocument();
  const wholeSite = useRuleContext();
  const questions = wholeSite.questions.filter(({ name }) => name !== askedQuestion);
  const site = { ...wholeSite, questions };
  const actions = document.get<RuleAction[]>(path) ?? [];
  const kinds = actions.map((action) => splitAction(action)[0]);
  const addEmail = useAddEmailTemplate(site);
  const hasFinalAction = FINAL_ACTIONS.includes(kinds.at(-1) ?? "");
  const canAdd = (kind: ActionKind) =>
    actions.length < MAX_ACTIONS &&
    (REPEATABLE_ACTIONS.includes(kind) || !kinds.includes(kind)) &&
    !(hasFinalAction && FINAL_ACTIONS.includes(kind)) &&
    (kind !== "webhook" || Boolean(site.webhooks?.length)) &&
    (kind !== "ask" || questions.length > 0);
  const add = (kind: ActionKind) => {
    const position = hasFinalAction ? actions.length - 1 : actions.length;
    const added = createAction(kind, site, addEmail);
    document.set(path, [...actions.slice(0, position), added, ...actions.slice(position)]);
  };
  return (
    <div class="action-fields">
      <ListEditor
        value={actions}
        onChange={(changed) => document.set(path, changed)}
        sortable
        itemLabel={actionLabel}
        renderItem={(action, index) => (
          <div data-setting={settingName([...path, kinds[index]])}>
            <ActionField action={action} path={[...path, index]} site={site} />
          </div>
        )}
      />
      <AddMenu
        label={t("addAction")}
        options={allowed
          .filter(canAdd)
          .map((kind) => ({ value: kind, label: t(`action.${kind}`) }))}
        add={add}
      />
    </div>
  );
}

function ActionField(props: { action: RuleAction; path: DocumentPath; site: RuleContext }) {
  const { action, path, site } = props;
  const document = useDocument();
  const [kind, value] = splitAction(action);
  const field = {
    label: actionLabel(action),
    path,
    value: (value as string) || undefined,
    onChange: (text = "") => document.set([...path, kind], text),
  };
  const options = (items: { name: string }[], title: typeof queueTitle) =>
    items.map(({ name }) => ({ value: name, label: shorten(title(name, site)) }));
  switch (kind) {
    case "message":
      return <VisitorTextField {...field} textPath={[...path, kind]} multiline canUseName />;
    case "ask":
      return <SelectField {...field} options={options(site.questions, questionTitle)} />;
    case "queue":
      return <SelectField {...field} options={options(site.queues, queueTitle)} />;
    case "tag": {
      const isRejectedAsEmpty = !value && document.problemsAt(path).length > 0;
      return (
        <TextField {...field} maxLength={64} problem={isRejectedAsEmpty ? t("textMissing") : ""} />
      );
    }
    case "priority":
      return <PriorityActionFields {...field} site={site} />;
    case "snooze":
      return <SnoozeActionFields {...field} site={site} />;
    case "email":
      return <EmailActionFields {...field} site={site} />;
    case "transcript":
      return (
        <div class="action-values">
          <FieldGroup label={field.label} help={t("transcriptHelp")} />
          <SenderField actionPath={path} site={site} />
        </div>
      );
    case "webhook":
      return <SelectField {...field} options={options(site.webhooks ?? [], webhookTitle)} />;
    default: {
      const isFinal = FINAL_ACTIONS.includes(kind);
      const help = kind === "notify" ? t("notifyHelp") : !isFinal && t("keptAsItIs");
      return <FieldGroup {...field} help={help} />;
    }
  }
}
