// The arguments of an action, and the look-ups that supply their choices.

import type { DocumentActionArgument } from "../../document/site-document";
import {
  ListEditor,
  LocalizedTextField,
  SelectField,
  Setting,
  SettingRow,
  useSetting,
} from "../../kit";
import { useDocument } from "../../settings-store";
import { t } from "./texts";

type PathProps = { path: (string | number)[] };

const USUAL_SCHEMAS = [
  { label: t("type.text"), value: "" },
  { label: t("type.integer"), value: '{"type": "integer", "minimum": 1}' },
  { label: t("type.digits"), value: '{"type": "string", "pattern": "^[0-9]+$"}' },
  { label: t("type.boolean"), value: '{"type": "boolean"}' },
  { label: t("type.choice"), value: '{"enum": ["S", "M", "L"]}' },
];

/** The reads that need no argument, as options. */
export function useLookUps(except: string) {
  const { actions = [] } = useDocument().draft;
  return actions
    .filter((one) => one.kind === "read" && one.name && one.name !== except)
    .filter((one) => (one.arguments ?? []).every(({ optional }) => optional))
    .map(({ name }) => ({ value: name, label: t("source.choices", { name }) }));
}

export function ArgumentLabel({ path }: PathProps) {
  return <LocalizedTextField {...useSetting<Record<string, string>>([...path, "label"])} />;
}

export function ChoiceFilter({ path }: PathProps) {
  return <SettingRow path={[...path, "choices"]} members={["only_if", "is_one_of"]} />;
}

/** A webhook declares no arguments, so the owner does. */
export function WebhookArguments({ path, action }: PathProps & { action: string }) {
  return (
    <ListEditor
      {...useSetting<DocumentActionArgument[]>([...path, "arguments"])}
      sortable
      addLabel={t("addArgument")}
      createItem={() => ({ name: "" })}
      itemLabel={({ name }) => name}
      renderItem={(_, row) => <ArgumentFields path={[...path, "arguments", row]} action={action} />}
    />
  );
}

function ArgumentFields({ path, action }: PathProps & { action: string }) {
  const { value = "", onChange } = useSetting<string>([...path, "schema"]);
  const choices = useSetting<DocumentActionArgument["choices"]>([...path, "choices"]);
  const own = USUAL_SCHEMAS.some((usual) => usual.value === value)
    ? []
    : [{ label: t("type.own"), value }];
  return (
    <>
      <SettingRow path={path} members={["name", "optional"]} />
      <ArgumentLabel path={path} />
      <SelectField
        {...choices}
        options={[{ value: "", label: t("source.free") }, ...useLookUps(action)]}
        value={choices.value?.action}
        onChange={(name) => choices.onChange(name ? { ...choices.value, action: name } : undefined)}
      />
      {choices.value && <ChoiceFilter path={path} />}
      <SelectField
        label={t("type")}
        value={value}
        onChange={onChange}
        options={[...USUAL_SCHEMAS, ...own]}
      />
      <Setting path={[...path, "schema"]} />
    </>
  );
}
