// The rules that act in chats: their list, and the form of one.

import { ZapIcon } from "lucide-preact";
import { Card, DurationField, FieldRow, ListEditor, SelectField } from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { ActionFields } from "./action-fields";
import { ConditionFields } from "./condition-fields";
import { EditorPage, RuleNameField, RuleSwitch, VisitorTextField } from "./form-parts";
import { ItemRow, ListPage, MoveButtons, useListedRules } from "./list-parts";
import {
  abilitiesOf,
  CHAT_TRIGGERS,
  findActionValue,
  isChatTrigger,
  type LocalizedText,
  type Rule,
  withRuleMoved,
  withTrigger,
} from "./rule-document";
import { describeRule } from "./rule-sentences";
import { listRuleTemplates } from "./rule-templates";
import { describeFirings, type RuleTrial, RuleTrialCard, useRuleTrial } from "./rule-trial";
import SAMPLES from "./sample-texts.json";
import { t } from "./texts";
import { type OpenItem, useAddToDraft, useOpenItem, useRuleContext } from "./use-rule-editing";
import { VisitorPreview } from "./visitor-preview";

export default function RulesPage({ rest }: { rest: string }) {
  const open = useOpenItem("rules", rest);
  const trial = useRuleTrial(useListedRules("rules").length > 0);
  return open ? <RuleForm key={rest} open={open} trial={trial} /> : <RuleList trial={trial} />;
}

function RuleList({ trial }: { trial: RuleTrial }) {
  const document = useDocument();
  const site = useRuleContext();
  const listed = useListedRules("rules");
  const addToDraft = useAddToDraft();
  const add = () => {
    const message = SAMPLES.message;
    addToDraft({ rules: [{ name: t("newRule"), on: "started", do: [{ message }] }] }, "rules");
  };
  const move = (rule: Rule) => (step: -1 | 1) =>
    document.set(["rules"], withRuleMoved(site.rules, rule, step));
  return (
    <ListPage
      page="rules"
      Icon={ZapIcon}
      addLabel={t("addRule")}
      add={add}
      templates={listRuleTemplates(site)}
    >
      {listed.map(({ rule, path }) => (
        <ItemRow
          key={rule.name}
          route={`rules/${rule.name}`}
          path={path}
          title={rule.name}
          summary={describeRule(rule, site)}
          figure={describeFirings(trial, rule)}
        >
          {listed.length > 1 && <MoveButtons name={rule.name} move={move(rule)} />}
          <RuleSwitch path={path} label={t("isOnNamed", { name: rule.name })} hideLabel />
        </ItemRow>
      ))}
    </ListPage>
  );
}

const VARIANT_LETTERS = "BCD";
const TRIGGER_OPTIONS = Object.keys(CHAT_TRIGGERS)
  .filter(isChatTrigger)
  .map((value) => ({ value, label: t(`trigger.${value}`) }));

function RuleForm({ open, trial }: { open: OpenItem<Rule>; trial: RuleTrial }) {
  const { item: rule, path } = open;
  const document = useDocument();
  const site = useRuleContext();
  const { conditions, actions, delay } = abilitiesOf(rule.on);
  const asked = findActionValue<string>(rule.do, "ask");
  const text = findActionValue<LocalizedText>(rule.do, "message");
  const shown = site.questions.find(({ name }) => name === asked) ?? (text && { text });
  const email = site.email?.templates?.[findActionValue<string>(rule.do, "email") ?? ""];
  const isAfterEnd = rule.on === "resolved";
  const fieldPaths = [
    ...["name", "on", ...(delay ? ["after"] : [])].map((member) => [member]),
    ...Object.keys(rule.when ?? {}).map((name) => ["when", name]),
    ...(rule.do ?? []).map((_, index) => ["do", index]),
    ...(rule.variants ?? []).map((_, index) => ["variants", index]),
  ];
  return (
    <EditorPage
      page="rules"
      title={rule.name}
      description={describeRule(rule, site)}
      {...{ path, fieldPaths }}
      preview={<VisitorPreview message={shown} email={email} />}
    >
      <Card>
        <RuleNameField open={open} label={t("name")} help={t("ruleNameHelp")} />
        <RuleSwitch path={path} label={t("isOn")} />
      </Card>
      <Card title={t("when")}>
        <FieldRow>
          <SelectField
            label={t("trigger")}
            path={[...path, "on"]}
            options={TRIGGER_OPTIONS}
            value={rule.on}
            onChange={(on = rule.on) => document.set(path, withTrigger(rule, on))}
          />
          {delay && (
            <DurationField
              label={t("after")}
              help={delay === "optional" && t(isAfterEnd ? "afterEndHelp" : "afterOptionalHelp")}
              {...(isAfterEnd && { units: ["d", "h", "m"] })}
              {...document.bind<string>([...path, "after"])}
            />
          )}
        </FieldRow>
      </Card>
      {conditions.length > 0 && (
        <Card title={t("onlyIf")} description={t("onlyIfHelp")}>
          <ConditionFields
            rule={rule}
            path={path}
            allowed={conditions.filter((name) => name !== "chats" || rule.after)}
          />
        </Card>
      )}
      <Card title={t("then")}>
        <ActionFields path={[...path, "do"]} allowed={actions} />
      </Card>
      {(rule.variants || (text && rule.on !== "hand")) && <VariantsCard open={open} />}
      {rule.on !== "hand" && <RuleTrialCard trial={trial} rule={rule} />}
    </EditorPage>
  );
}

function VariantsCard({ open: { item, path } }: { open: OpenItem<Rule> }) {
  const document = useDocument();
  const label = (index: number) => t("variant", { letter: VARIANT_LETTERS.charAt(index) });
  const hasRoom = (item.variants?.length ?? 0) < VARIANT_LETTERS.length;
  return (
    <Card title={common("field.variants")} description={common("help.variants")}>
      <ListEditor<LocalizedText>
        value={item.variants}
        onChange={(variants) => document.set([...path, "variants"], variants)}
        itemLabel={(_, index) => label(index)}
        addLabel={t("addWording")}
        {...(hasRoom && { createItem: () => ({}) })}
        renderItem={(_, index) => (
          <VisitorTextField
            label={label(index)}
            textPath={[...path, "variants", index]}
            multiline
            canUseName
          />
        )}
      />
    </Card>
  );
}
