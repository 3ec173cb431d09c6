// The field of a plain setting. The schema decides its control, its default and its bounds.

import { type DurationUnit, parseDuration, UNIT_SECONDS } from "../../language/document-durations";
import type { DocumentPath } from "../document/document-path";
import { queueTitle } from "../document/site-document";
import { type SettingSchema, schemaAt, settingTexts } from "../document/site-schema";
import { useDocument } from "../settings-store";
import { t } from "../texts";
import { SelectField, SwitchField } from "./choice-fields";
import { DurationField } from "./duration-field";
import { LanguagesField } from "./languages-field";
import { StringListField } from "./list-fields";
import { LocalizedTextField } from "./localized-text-field";
import { NumberField, TextField } from "./text-fields";

interface SettingProps {
  path: DocumentPath;
  placeholder?: string;
  units?: readonly DurationUnit[];
  normalize?(text: string): string;
}

/** The properties of a setting's field. Emptying it also removes the settings that need it. */
export function useSetting<Value>(path: DocumentPath) {
  const document = useDocument();
  const parent = path.slice(0, -1);
  const onChange = (value: Value | undefined) => {
    document.set(path, value);
    for (const [member, needed] of Object.entries(schemaAt(parent).dependencies ?? {}))
      if (value === undefined && needed.includes(`${path.at(-1)}`))
        document.set([...parent, member], undefined);
  };
  return { ...document.bind<Value>(path), ...settingTexts(path), onChange };
}

export function useQueueOptions() {
  const { queues = [] } = useDocument().draft;
  return queues.map((queue) => ({ value: queue.name, label: queueTitle(queue) }));
}

export function Setting({ path, ...details }: SettingProps) {
  const document = useDocument();
  const schema = schemaAt(path);
  const setting = useSetting<unknown>(path);
  // The schema vouches for the type of the value.
  const field = { ...setting, ...details, value: setting.value as never };
  const usual = schema.default?.toString();
  const options = schema.oneOf?.map(({ const: word = "" }) => ({
    value: word === usual ? "" : word,
    label: t.optional(`value.${word}`) ?? word,
  }));
  if (options) return <SelectField<string> {...field} options={options} />;
  if (/^(duration|minutes)/.test(schema["x-format"] ?? ""))
    return <DurationField units={listUnits(schema)} usual={usual} {...field} />;
  if (schema.items?.["x-format"] === "language") return <LanguagesField {...field} />;
  switch (schema.type) {
    case "boolean":
      return <SwitchField {...field} {...document.bindSwitch(path, schema.default === true)} />;
    case "integer":
      return (
        <NumberField min={schema.minimum} max={schema.maximum} placeholder={usual} {...field} />
      );
    case "array":
      return <StringListField {...field} />;
    case "object":
      return <LocalizedTextField multiline {...field} />;
    default:
      return <TextField {...field} />;
  }
}

/** The fields of several members of one object, side by side. */
export function SettingRow({ path, members }: { path: DocumentPath; members: string[] }) {
  return (
    <div class="setting-row">
      {members.map((member) => (
        <Setting key={member} path={[...path, member]} />
      ))}
    </div>
  );
}

function listUnits(schema: SettingSchema): DurationUnit[] {
  const longest = parseDuration(schema["x-range"]?.[1]) ?? UNIT_SECONDS.d;
  const units = (["s", "m", "h", "d"] as const).filter((unit) => UNIT_SECONDS[unit] < longest);
  return schema["x-format"] === "minutes" ? units.slice(1) : units;
}
