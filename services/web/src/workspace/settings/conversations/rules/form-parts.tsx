// Parts that the forms of greetings, rules, questions and canned replies share.

import "./rules.css";
import { PlusIcon, Trash2Icon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { DocumentPath } from "../../document/document-path";
import {
  Button,
  LocalizedTextField,
  Menu,
  Page,
  ProblemText,
  SwitchField,
  TextField,
  useUnfinishedField,
} from "../../kit";
import { openSettings, settingsHref } from "../../routing";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import type { LocalizedText, RulePage } from "./rule-document";
import { t } from "./texts";
import { type OpenItem, useRuleContext } from "./use-rule-editing";

interface EditorPageProps {
  page: RulePage | "questions" | "csat" | "routes";
  title: string;
  description?: string;
  /** The place of the rule or question in the document. */
  path: DocumentPath;
  /** Places below `path` whose problems the fields show. The page shows all others. */
  fieldPaths: DocumentPath[];
  canDelete?: boolean;
  preview?: ComponentChildren;
  children: ComponentChildren;
}

export function EditorPage(props: EditorPageProps) {
  const { page, title, description, path, fieldPaths, canDelete = true } = props;
  const document = useDocument();
  const atFields = fieldPaths.flatMap((field) => document.problemsAt([...path, ...field]));
  const problems = document.problemsAt(path).filter((problem) => !atFields.includes(problem));
  const remove = () => {
    const section = path.slice(0, 1);
    const isLast = document.get<unknown[]>(section)?.length === 1;
    openSettings(page);
    document.set(isLast ? section : path, undefined);
  };
  const deleteButton = (
    <Button onClick={remove}>
      <Trash2Icon /> {t("delete")}
    </Button>
  );
  return (
    <Page
      wide={Boolean(props.preview)}
      title={title}
      description={description}
      back={{ href: settingsHref(page), label: common(`page.${page}`) }}
      actions={canDelete && deleteButton}
    >
      {problems.map((problem) => (
        <ProblemText key={problem}>{problem}</ProblemText>
      ))}
      <div class={props.preview ? "rule-editor" : undefined}>
        <div class="rule-form">{props.children}</div>
        {props.preview}
      </div>
    </Page>
  );
}

/** Puts a name into the draft only if it is free, because the name identifies the rule. */
export function RuleNameField(props: {
  open: OpenItem<{ name: string }>;
  label: string;
  help?: string;
}) {
  const { item, path, rename } = props.open;
  const items = useRuleContext()[path[0]] ?? [];
  const [typed, setTyped] = useState<{ text: string; nameInDraft: string }>();
  const text = typed?.nameInDraft === item.name ? typed.text : item.name;
  const findProblem = (name: string) => {
    if (!name) return t("nameMissing");
    return items.some((other) => other !== item && other.name === name) ? t("nameTaken") : "";
  };
  const onChange = (text = "") => {
    const name = findProblem(text.trim()) ? item.name : text.trim();
    setTyped({ text, nameInDraft: name });
    if (name !== item.name) rename(name);
  };
  useUnfinishedField(text.trim() !== item.name.trim(), {
    label: props.label,
    discard: () => setTyped(undefined),
  });
  return (
    <TextField
      label={props.label}
      help={props.help}
      path={[...path, "name"]}
      problem={findProblem(text.trim())}
      maxLength={80}
      value={text}
      onChange={onChange}
    />
  );
}

export function RuleSwitch(props: { path: DocumentPath; label: string; hideLabel?: boolean }) {
  const document = useDocument();
  const { path, ...labels } = props;
  return (
    <SwitchField
      {...labels}
      path={[...path, "disabled"]}
      value={!document.get<boolean>([...path, "disabled"])}
      onChange={(isOn) => document.set([...path, "disabled"], isOn ? undefined : true)}
    />
  );
}

interface VisitorTextFieldProps {
  label: string;
  textPath: DocumentPath;
  /** Where the server reports problems, if not at the text. */
  path?: DocumentPath;
  multiline?: boolean;
  /** Whether the server fills in the visitor's name. */
  canUseName?: boolean;
}

/** A required text in several languages. */
export function VisitorTextField(props: VisitorTextFieldProps) {
  const { label, textPath, path = textPath, multiline = false, canUseName } = props;
  const document = useDocument();
  const text = document.get<LocalizedText>(textPath) ?? {};
  const isRejectedAsEmpty = Object.keys(text).length === 0 && document.problemsAt(path).length > 0;
  return (
    <LocalizedTextField
      {...{ label, path, multiline }}
      help={
        canUseName &&
        t.parts("nameHelp", {
          placeholder: <code>{"{name}"}</code>,
          first: <code>{"{first_name}"}</code>,
        })
      }
      problem={isRejectedAsEmpty ? t("textMissing") : ""}
      value={text}
      onChange={(changed) => document.set(textPath, changed ?? {})}
    />
  );
}

interface AddMenuProps<Value> {
  label: string;
  options: { value: Value; label: string }[];
  add(value: Value): void;
}

/** A menu of what can be added. Afterwards the new field has the focus. */
export function AddMenu<Value extends string>({ label, options, add }: AddMenuProps<Value>) {
  const menu = useRef<HTMLDivElement>(null);
  const earlierControls = useRef<Element[] | undefined>(undefined);
  const listControls = () => [
    ...(menu.current?.parentElement?.querySelectorAll<HTMLElement>("input, textarea, select") ??
      []),
  ];
  useEffect(() => {
    const earlier = earlierControls.current;
    if (!earlier) return;
    earlierControls.current = undefined;
    const added = listControls().find((control) => !earlier.includes(control));
    (added ?? menu.current?.querySelector("button"))?.focus();
  });
  const choose = (value: Value) => {
    earlierControls.current = listControls();
    add(value);
  };
  return (
    <div ref={menu} hidden={options.length === 0}>
      <Menu
        class="secondary"
        label={label}
        placement="bottom-start"
        items={options.map(({ label, value }) => ({ label, run: () => choose(value) }))}
      >
        <PlusIcon /> {label}
      </Menu>
    </div>
  );
}
