// The conditions of a rule or a route: a field for each one in use, and a menu that adds another.

import { Trash2Icon } from "lucide-preact";
import { useState } from "preact/hooks";
import { listChannelNames } from "../../../channels/messengers/site-channels";
import type { DocumentPath } from "../../document/document-path";
import {
  CheckboxGroup,
  IconButton,
  LanguagesField,
  MapField,
  NumberField,
  SelectField,
  StringListField,
} from "../../kit";
import { FieldGroup, type FieldProps } from "../../kit/field";
import { useDocument } from "../../settings-store";
import { calendarTitle } from "../queues/calendar-title";
import { AddMenu } from "./form-parts";
import {
  type ConditionName,
  formatRange,
  isConditionName,
  parseRange,
  type Rule,
  TARGETS,
  toPagePattern,
} from "./rule-document";
import { choiceTitle, questionTitle, queueTitle, shorten, targetTitle } from "./rule-sentences";
import { t } from "./texts";
import { useRuleContext } from "./use-rule-editing";

interface ConditionFieldsProps {
  rule: Pick<Rule, "when">;
  path: DocumentPath;
  allowed: readonly ConditionName[];
  /** These have a field also while they are not set. */
  pinned?: readonly ConditionName[];
}

/** The other conditions show a choice such as "Any" while they are empty. */
const LIST_CONDITIONS: readonly string[] = [
  "answer",
  "channel",
  "company",
  "event",
  "language",
  "page",
  "question",
  "queue",
  "tag",
  "target",
  "text",
];

export function ConditionFields({ rule, path, allowed, pinned = [] }: ConditionFieldsProps) {
  const document = useDocument();
  // A field stays while it is empty, although the document then lacks its condition.
  const [opened, setOpened] = useState<ConditionName[]>([]);
  const inUse = Object.keys(rule.when ?? {}).filter(isConditionName);
  const stillAllowed = opened.filter((name) => allowed.includes(name));
  const shown = [...new Set([...pinned, ...stillAllowed, ...inUse])];
  const change = (name: ConditionName, value: unknown) => {
    const entries = Object.entries({ ...rule.when, [name]: value });
    const kept = entries.filter(([, value]) => value !== undefined);
    document.set([...path, "when"], kept.length > 0 ? Object.fromEntries(kept) : undefined);
    setOpened(shown);
  };
  const remove = (name: ConditionName) => {
    change(name, undefined);
    setOpened(shown.filter((other) => other !== name));
  };
  // The server rejects an empty list. Without it, the rule would hold for everybody in silence.
  const emptyValue = (name: ConditionName) =>
    LIST_CONDITIONS.includes(name) && !pinned.includes(name) ? [] : undefined;
  const add = (name: ConditionName) => {
    if (emptyValue(name)) change(name, emptyValue(name));
    setOpened([...shown, name]);
  };
  const addable = allowed.filter((name) => !shown.includes(name));
  return (
    <>
      {shown.map((name) => (
        <div key={name} class="rule-part" data-pinned={pinned.includes(name)}>
          <ConditionField
            name={name}
            rule={rule}
            label={t(`condition.${name}`)}
            path={[...path, "when", name]}
            value={rule.when?.[name]}
            onChange={(value) => change(name, value ?? emptyValue(name))}
          />
          {!pinned.includes(name) && (
            <IconButton
              Icon={Trash2Icon}
              label={t("remove", { name: t(`condition.${name}`) })}
              onClick={() => remove(name)}
            />
          )}
        </div>
      ))}
      <AddMenu
        label={t("addCondition")}
        options={addable.map((name) => ({ value: name, label: t(`condition.${name}`) }))}
        add={add}
      />
    </>
  );
}

function ConditionField(
  props: FieldProps<unknown> & { name: ConditionName; rule: Pick<Rule, "when"> },
) {
  const { name, rule, value } = props;
  const site = useRuleContext();
  const list = { ...props, value: value as string[] | undefined };
  const text = { ...props, value: value as string | undefined };
  const any = { value: "", label: t("any") };
  const checkboxes = (names: string[], title: (name: string) => string) => {
    const all = [...new Set([...names, ...(list.value ?? [])])];
    const options = all.map((value) => ({ value, label: shorten(title(value)) }));
    return <CheckboxGroup {...list} options={options} />;
  };
  const namesOf = (items: { name: string }[] = []) => items.map((item) => item.name);
  switch (name) {
    case "page":
      return (
        <StringListField
          {...list}
          help={t("pageHelp")}
          placeholder="/cart"
          normalize={toPagePattern}
        />
      );
    case "language":
      return <LanguagesField {...list} />;
    case "queue":
      return checkboxes(namesOf(site.queues), (queue) => queueTitle(queue, site));
    case "question":
      return checkboxes(namesOf(site.questions), (question) => questionTitle(question, site));
    case "answer": {
      const chosen = rule.when?.question as string[] | undefined;
      const questions = site.questions.filter(({ name }) => chosen?.includes(name) ?? true);
      const choices = questions.flatMap(({ choices }) => namesOf(choices));
      return checkboxes([...choices, "person"], (choice) =>
        choiceTitle(choice, { ...site, questions }),
      );
    }
    case "during":
    case "outside": {
      const calendars = site.calendars.map(({ name }) => ({
        value: name,
        label: calendarTitle(name, site),
      }));
      const options = [{ value: "", label: t("anyTime") }, ...calendars];
      return <SelectField {...text} options={options} help={!calendars[0] && t("noHours")} />;
    }
    case "by": {
      const agent = { value: "agent", label: t("anAgent") };
      const visitor = { value: "visitor", label: t("theVisitor") };
      return <SelectField {...text} options={[any, agent, visitor]} />;
    }
    case "target":
      return checkboxes([...TARGETS], targetTitle);
    case "agreed": {
      const questions = site.questions.filter(({ choices }) => namesOf(choices).includes("yes"));
      const options = questions.map(({ name }) => ({
        value: name,
        label: shorten(questionTitle(name, site)),
      }));
      const help = !options[0] && t("noYesQuestion", { template: t("template.discount") });
      return <SelectField {...text} options={[any, ...options]} help={help} />;
    }
    case "chats":
      return <RangeField {...props} min={1} max={100} help={t("chatsHelp")} />;
    case "rated":
    case "served":
      return (
        <SelectField
          {...props}
          value={value === undefined ? undefined : String(value)}
          onChange={(choice) => props.onChange(choice && choice === "true")}
          options={[any, { value: "true", label: t("yes") }, { value: "false", label: t("no") }]}
        />
      );
    case "visits":
      return <RangeField {...props} min={1} help={t("visitsHelp")} />;
    case "rating":
      return <RangeField {...props} min={1} max={5} />;
    case "score":
      return <RangeField {...props} min={0} max={10} />;
    case "attributes":
      return (
        <MapField<string[]>
          {...props}
          value={rule.when?.attributes}
          help={t("attributesHelp")}
          firstEntry={[]}
          renderEntry={(attribute, values) => (
            <StringListField
              key={attribute}
              label={t("attributeValues", { attribute })}
              {...values}
            />
          )}
        />
      );
    case "company":
      return <StringListField {...list} help={t("companyHelp")} />;
    case "channel":
      return (
        <StringListField
          {...list}
          help={t("channelHelp", { names: listChannelNames().join(", ") })}
        />
      );
    default:
      return <StringListField {...list} />;
  }
}

function RangeField(props: FieldProps<unknown> & { min: number; max?: number }) {
  const { value, onChange, min, max } = props;
  const range = parseRange(value);
  return (
    <FieldGroup {...props}>
      <div class="range-fields">
        {(["min", "max"] as const).map((end) => (
          <NumberField
            key={end}
            label={t(`range.${end}`)}
            min={min}
            {...(max !== undefined && { max })}
            value={range[end]}
            onChange={(number) => onChange(formatRange({ ...range, [end]: number }))}
          />
        ))}
      </div>
    </FieldGroup>
  );
}
