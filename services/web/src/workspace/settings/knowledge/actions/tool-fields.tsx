// The parts of an action that only a tool has: the sources of its arguments, and its pause.

import type { ListMcpToolsResponse } from "@frontdesk/client/api";
import { Button, FieldGroup, Notice, SelectField, Setting } from "../../kit";
import { useDocument, useSettings } from "../../settings-store";
import { ArgumentLabel, ChoiceFilter, useLookUps } from "./argument-fields";
import { useMainLanguage } from "./mcp-servers";
import { t } from "./texts";
import {
  type ArgumentSource,
  acceptDefinition,
  listDefinitionChanges,
  readDefinition,
  sourceOf,
  type ToolAction,
  withSource,
} from "./tool-actions";

interface ToolProps {
  action: ToolAction;
  path: (string | number)[];
}

export function PauseNotice(props: ToolProps & { listing?: ListMcpToolsResponse }) {
  const { action, path, listing } = props;
  const settings = useSettings();
  const language = useMainLanguage();
  if (!listing?.pausedActions?.includes(action.name)) return null;
  const current = listing.tools?.find(({ name }) => name === action.tool.name)?.definition;
  if (current === undefined)
    return <Notice tone="warning">{t("toolGone", { name: action.name })}</Notice>;
  if (current === action.tool.accepted) return null;

  const accept = async () => {
    // The click must not save the owner's other edits.
    const hasOtherEdits = settings.document.isDirty;
    settings.document.set(path, acceptDefinition(action, current, language));
    if (!hasOtherEdits) await settings.saveDraft();
  };
  return (
    <Notice tone="warning" action={<Button onClick={accept}>{t("accept")}</Button>}>
      <strong>{t("toolChanged", { name: action.name })}</strong>
      <dl class="tool-changes">
        {listDefinitionChanges(action.tool.accepted, current).map(({ place, before, now }) => (
          <div key={place}>
            <dt>{place}</dt>
            {before !== undefined && <dd>{t("before", { text: before })}</dd>}
            <dd>{now === undefined ? t("removed") : t("now", { text: now })}</dd>
          </div>
        ))}
      </dl>
    </Notice>
  );
}

export function ToolArguments({ action, path }: ToolProps) {
  const document = useDocument();
  const language = useMainLanguage();
  const lookUps = useLookUps(action.name);
  const sources: { value: ArgumentSource; label: string }[] = [
    { value: "customer_id", label: t("source.customer_id") },
    { value: "customer_email", label: t("source.customer_email") },
    ...lookUps.map(({ value, label }) => ({ value: `choices:${value}` as const, label })),
    { value: "free", label: t("source.free") },
  ];

  const fields = readDefinition(action.tool.accepted).parameters.map((parameter) => {
    const { name, isRequired } = parameter;
    const source = sourceOf(action, name);
    const row = action.arguments?.findIndex((argument) => argument.name === name) ?? -1;
    const argumentPath = [...path, "arguments", row];
    const warning = source === "free" && !action.tool.public ? t("freeHelp") : "";
    return (
      <div key={name} class="stack">
        <SelectField<ArgumentSource>
          label={t("valueOf", { name })}
          help={`${parameter.help} ${warning}`.trim()}
          path={argumentPath}
          options={[{ value: "", label: t(isRequired ? "choose" : "leftOut") }, ...sources]}
          value={source}
          onChange={(next) => document.set(path, withSource(action, name, next, language))}
        />
        {source?.startsWith("choices:") && <ChoiceFilter path={argumentPath} />}
        {source && row >= 0 && <ArgumentLabel path={argumentPath} />}
      </div>
    );
  });
  return (
    <FieldGroup label={t("tool", { name: action.tool.name })} path={[...path, "tool"]}>
      <div class="tool-arguments">
        {fields}
        <Setting path={[...path, "tool", "public"]} />
      </div>
    </FieldGroup>
  );
}
