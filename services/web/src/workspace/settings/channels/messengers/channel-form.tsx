// The form of a channel, made from the settings that its adapter declares. It sends only changes.

import type { ApiRequest, ChannelKind, ChannelSetting, SiteChannel } from "@frontdesk/client/api";
import type { RenderableProps } from "preact";
import { useState } from "preact/hooks";
import { kindTitle } from "../../../channels/messengers/site-channels";
import { useSeenVersion } from "../../../kit";
import { languageName } from "../../../language/page-language";
import { VISITOR_LANGUAGES } from "../../../language/visitor-languages";
import { isStaleVersion } from "../../../problems/problem-cause";
import { describeFailure } from "../../../problems/problem-texts";
import { useStaffStore } from "../../../store/use-workspace";
import {
  Card,
  FieldRow,
  Form,
  Notice,
  SelectField,
  SwitchField,
  TextField,
  useOwnForm,
  useQueueOptions,
} from "../../kit";
import { openSettings } from "../../routing";
import { t } from "./texts";

export interface ChannelProps {
  kind: ChannelKind;
  saved: SiteChannel | undefined;
  channels: SiteChannel[];
  /** The kind of each deleted channel, by its name. */
  deleted: Record<string, string>;
  reload(): unknown;
}

export const settingLabel = (name: string) => t.optional(`field.${name}`) ?? name;

const isAdvanced = ({ type, defaultValue }: ChannelSetting) =>
  type === "generated" || type === "optional_secret" || (type === "optional" && defaultValue);

/** The name of a deleted channel brings its customers back, so only its platform may get it. */
function chooseName({ kind: { kind }, channels, deleted }: ChannelProps): string | undefined {
  const taken = channels.map(({ name }) => name);
  for (const [name, deletedKind] of Object.entries(deleted)) {
    // Two channels of the kind `generic` may serve different platforms.
    if (deletedKind !== kind || kind === "generic") taken.push(name);
  }
  const names = [kind, ...taken.map((_, index) => `${kind}-${index + 2}`)];
  return names.find((name) => !taken.includes(name));
}

export function ChannelForm(props: RenderableProps<ChannelProps>) {
  const { saved } = props;
  const { kind, settings = [] } = props.kind;
  const store = useStaffStore();
  const [changes, setChanges] = useOwnForm<ApiRequest<"SetChannel">>(
    saved ? `channel/${saved.name}` : `new-channel/${kind}`,
    saved?.title || kindTitle(kind),
    saved ? {} : { title: kindTitle(kind) },
  );
  const [saving, setSaving] = useState<"running" | Error>();
  const [name] = useState(saved?.name ?? chooseName(props));
  const readSaved = async () => {
    const current = (await store.call("ListChannels", {})).channels?.find(
      (one) => one.name === name,
    );
    const lines = Object.entries(current?.settings ?? {}).map(
      ([key, value]) => `${settingLabel(key)}: ${value}`,
    );
    lines.unshift(
      current?.title ?? "",
      store.queueTitle(current?.queueId),
      current?.language ?? "",
    );
    return { version: current?.version ?? "none", text: lines.filter(Boolean).join("\n") };
  };
  const edit = useSeenVersion(saved?.version ?? "none", readSaved, Object.keys(changes).length > 0);
  const save = async () => {
    setSaving("running");
    await edit.save((expectedVersion) =>
      store.call("SetChannel", { name, kind, ...changes, expectedVersion }),
    );
    await props.reload();
    setChanges(undefined);
    setSaving(undefined);
    document.querySelector(".page")?.scrollIntoView();
    if (saved) store.showToast(t("saved"));
    else openSettings(`channels/${name}`);
  };
  const submit = () => {
    if (saving !== "running") save().catch(setSaving);
  };
  const bind = (key: "title" | "queueId" | "language") => ({
    label: t(`field.${key}`),
    value: changes[key] ?? saved?.[key],
    onChange: (value = "") => setChanges({ [key]: value }),
  });
  const showSetting = ({ name = "", ...setting }: ChannelSetting) => (
    <SettingField
      key={name}
      {...{ name, ...setting }}
      value={changes.settings?.[name] ?? saved?.settings?.[name]}
      isStored={saved?.storedSecrets?.includes(name)}
      onChange={(value) => setChanges({ settings: { ...changes.settings, [name]: value } })}
    />
  );
  const automatic = { value: "", label: t("automatic") };
  const languages = VISITOR_LANGUAGES.map((value) => ({ value, label: languageName(value) }));
  return (
    <Card title={t("settings")}>
      <Form class="stack channel-form" autocomplete="off" spellcheck={false} submit={submit}>
        {settings.filter((setting) => !isAdvanced(setting)).map(showSetting)}
        <FieldRow>
          <TextField {...bind("title")} required maxLength={60} />
          <SelectField {...bind("queueId")} options={[automatic, ...useQueueOptions()]} />
          <SelectField {...bind("language")} options={[automatic, ...languages]} />
        </FieldRow>
        <details>
          <summary>{t("advanced")}</summary>
          <div class="stack">{settings.filter(isAdvanced).map(showSetting)}</div>
        </details>
        {edit.conflict}
        {saving instanceof Error && (
          <Notice tone="bad">
            {isStaleVersion(saving) ? describeFailure(saving) : saving.message}
          </Notice>
        )}
        <div class="cluster">
          <button type="submit" class="primary" aria-busy={saving === "running"}>
            {t(saved ? "saveAndTest" : "connect")}
          </button>
          {props.children}
        </div>
      </Form>
    </Card>
  );
}

function SettingField(
  props: ChannelSetting & { value?: string; isStored?: boolean; onChange(value: string): void },
) {
  const { name = "", type, value, isStored, onChange } = props;
  // The setting of a new adapter works before somebody has translated it.
  const help = settingLabel(name) === name ? props.description : t.optional(`help.${name}`);
  const labels = { label: settingLabel(name), help };
  if (type === "switch")
    return (
      <SwitchField {...labels} value={value === "true"} onChange={(on) => onChange(`${!!on}`)} />
    );
  return (
    <TextField
      {...labels}
      value={value}
      required={type === "required" || (type === "secret" && !isStored)}
      placeholder={isStored && value === undefined ? t("isStored") : props.defaultValue}
      onChange={(text = "") => onChange(text)}
    />
  );
}
