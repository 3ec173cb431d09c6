// Starts an import in two steps: the sign-in at the old desk, and then its preview with the mapping.
// The token stays in memory, and never reaches the browser's storage.

import type { ImportLogin, ImportMapping, ImportPreview } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { describeFailure } from "../../../problems/problem-texts";
import { useStaffStore } from "../../../store/use-workspace";
import { bindText, FormDialog, Labeled, renderOptions, Table, useQueueOptions } from "../../kit";
import { settingsHref } from "../../routing";
import { useDocument } from "../../settings-store";
import { describeKind, findImportSource } from "./import-sources";
import { t } from "./texts";

interface StartDialogProps {
  initial: ImportLogin;
  onStarted(): void;
  close(): void;
}

export function StartDialog({ initial, onStarted, close }: StartDialogProps) {
  const store = useStaffStore();
  const [typed, setTyped] = useState(initial);
  const [preview, setPreview] = useState<ImportPreview>();
  const { name } = findImportSource(initial);
  const login = { ...typed, url: typed.url?.includes("://") ? typed.url : `https://${typed.url}` };
  const dialog = { title: t("moveFrom", { name }), describeError: describeFailure, close };

  if (!preview) {
    const load = async () => {
      setPreview(await store.call("PreviewImport", { login }));
      return false;
    };
    return (
      <FormDialog key="login" {...dialog} submitLabel={t("preview")} submit={load}>
        <LoginFields login={typed} onChange={setTyped} />
      </FormDialog>
    );
  }

  const { agents = [], inboxes = [] } = preview;
  const start = () => store.call("StartImport", { login, agents, inboxes }).then(onStarted);
  return (
    <FormDialog key="preview" {...dialog} layout="wide" submitLabel={t("start")} submit={start}>
      <PreviewFields name={name} preview={preview} onChange={setPreview} />
    </FormDialog>
  );
}

interface LoginProps {
  login: ImportLogin;
  onChange(login: ImportLogin): void;
}

function bindLogin({ login, onChange }: LoginProps, field: Exclude<keyof ImportLogin, "source">) {
  return bindText(login[field] ?? "", (text) => onChange({ ...login, [field]: text.trim() }));
}

function LoginFields(props: LoginProps) {
  const { name, exampleUrl, userLabel } = findImportSource(props.login);
  const guide = `docs/guides/move-from-${name.toLowerCase().replace(" ", "-")}`;
  return (
    <>
      <Labeled label={t("address")}>
        <input required inputMode="url" placeholder={exampleUrl} {...bindLogin(props, "url")} />
      </Labeled>
      {userLabel && (
        <Labeled label={userLabel}>
          <input autocomplete="off" {...bindLogin(props, "user")} />
        </Labeled>
      )}
      <TokenFields required {...props} />
      <a href={guide} target="_blank" rel="noreferrer">
        {t("guide")}
      </a>
    </>
  );
}

export function TokenFields({ required, ...props }: LoginProps & { required?: boolean }) {
  const { tokenLabel = t("token"), docsTokenLabel } = findImportSource(props.login);
  // A browser would otherwise fill in the password of Frontdesk, which then goes to the old desk.
  const secret = { type: "password", autocomplete: "new-password" } as const;
  return (
    <>
      <Labeled label={tokenLabel} help={t("tokenHelp")}>
        <input required={required} {...secret} {...bindLogin(props, "token")} />
      </Labeled>
      {docsTokenLabel && (
        <Labeled label={docsTokenLabel}>
          <input {...secret} {...bindLogin(props, "docsToken")} />
        </Labeled>
      )}
    </>
  );
}

interface PreviewProps {
  name: string;
  preview: ImportPreview;
  onChange(preview: ImportPreview): void;
}

function PreviewFields(props: PreviewProps) {
  const { agents = [] } = useDocument().saved;
  const accounts = agents.map(({ email, name }) => [email, `${name} (${email})`] as const);
  const queues = useQueueOptions().map(({ value, label }) => [value, label] as const);
  const link = (page: "people" | "queues") => (
    <a href={settingsHref(page)} target="_blank" rel="noreferrer">
      {t(page)}
    </a>
  );

  return (
    <>
      <dl class="import-tiles">
        {props.preview.counts?.map(({ kind, total = 0 }) => (
          <div key={kind}>
            <dt class="caption">{describeKind(kind)}</dt>
            <dd>{total.toLocaleString(PAGE_LANGUAGE)}</dd>
          </div>
        ))}
      </dl>
      <p class="muted">
        {t.parts("previewHelp", { people: link("people"), queues: link("queues") })}
      </p>
      <MappingTable {...props} list="agents" targets={accounts} />
      <MappingTable {...props} list="inboxes" targets={queues} />
    </>
  );
}

interface MappingProps extends PreviewProps {
  list: "agents" | "inboxes";
  targets: (readonly [value: string, label: string])[];
}

function MappingTable({ name, preview, list, targets, onChange }: MappingProps) {
  const mappings = preview[list] ?? [];
  if (mappings.length === 0) return null;

  const title = t(`old.${list}`, { name });
  const choose = (mapping: ImportMapping, target: string) =>
    onChange({
      ...preview,
      [list]: mappings.map((one) => (one === mapping ? { ...one, target } : one)),
    });
  return (
    <div class="import-mapping">
      <Table label={title} columns={[title, t(`new.${list}`)]}>
        {mappings.map((mapping) => (
          <tr key={mapping.key}>
            <th scope="row">
              <bdi>{mapping.name}</bdi>
              {mapping.key?.includes("@") && <div class="caption">{mapping.key}</div>}
            </th>
            <td>
              <select
                aria-label={mapping.name || mapping.key}
                {...bindText(mapping.target ?? "", (target) => choose(mapping, target))}
              >
                {renderOptions([["", t(`none.${list}`)], ...targets])}
              </select>
            </td>
          </tr>
        ))}
      </Table>
    </div>
  );
}
