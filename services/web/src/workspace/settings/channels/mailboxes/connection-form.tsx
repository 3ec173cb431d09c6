// The form that connects a mailbox. It is saved at once, outside the document, because it has secrets.

import type { MailboxServer } from "@frontdesk/client/api";
import { Form, Notice, NumberField, SelectField, SwitchField, TextField } from "../../kit";
import { findOauthProvider, withAddress } from "./connection-draft";
import { OTHER_PROVIDER, PASSWORD_PROVIDERS, USUAL_PORTS } from "./providers";
import { t } from "./texts";
import {
  type ConnectionFormState,
  type ConnectionProps,
  useConnectionForm,
} from "./use-connection-form";

interface FieldsProps {
  form: ConnectionFormState;
}

export function ConnectionForm(props: ConnectionProps) {
  const { kind, saved } = props;
  const form = useConnectionForm(props);
  const { draft, step, problem } = form;
  return (
    <Form class="stack channel-form" autocomplete="off" spellcheck={false} submit={form.submit}>
      {!saved && (
        <TextField
          {...form.bind("address")}
          type="email"
          required
          placeholder="support@shop.example"
          onChange={(address) => form.change(withAddress(draft, address))}
        />
      )}
      {kind === "password" && <ProviderField form={form} />}
      {kind === "forwarding" && (
        <SwitchField
          label={t("ownSmtp")}
          help={t("ownSmtpHelp")}
          value={!!draft.smtp}
          onChange={(isOn) => form.change({ smtp: isOn ? OTHER_PROVIDER.smtp : undefined })}
        />
      )}
      {(draft.imap || draft.smtp) && <AccountFields form={form} />}
      {problem && !problem.field && <Notice tone="bad">{problem.text}</Notice>}
      <div class="cluster">
        <button type="submit" class="primary" aria-busy={step === "connecting"}>
          {form.needsSignIn ? t(`kind.${kind}`) : t(saved ? "saveAndTest" : "connectAndTest")}
        </button>
        <span class="muted" role="status">
          {step && t(`step.${step}`)}
        </span>
      </div>
    </Form>
  );
}

function ProviderField({ form }: FieldsProps) {
  const providers = [OTHER_PROVIDER, ...PASSWORD_PROVIDERS];
  const choose = (chosen?: string) => {
    const { imap, smtp } = providers.find(({ name }) => name === chosen) ?? OTHER_PROVIDER;
    form.change({ imap, smtp });
  };
  return (
    <SelectField
      label={t("provider")}
      options={providers.map(({ name }) => ({ value: name, label: name || t("otherProvider") }))}
      value={providers.find(({ imap }) => imap.host === form.draft.imap?.host)?.name}
      onChange={choose}
    />
  );
}

function AccountFields({ form }: FieldsProps) {
  const { draft, bind, hasSecret } = form;
  const oauth = findOauthProvider(form.kind);
  const servers = (["imap", "smtp"] as const).map((protocol) => (
    <ServerFields key={protocol} {...{ form, protocol }} />
  ));
  return (
    <>
      {oauth ? <TextField {...bind("clientId")} required /> : servers}
      <TextField
        {...bind(oauth ? "clientSecret" : "password")}
        type="password"
        required={!hasSecret}
        placeholder={hasSecret ? t(oauth ? "isSignedIn" : "isStored") : undefined}
      />
      {form.kind === "microsoft" && form.needsSignIn && (
        <TextField {...bind("secretExpiresOn")} type="date" />
      )}
      {draft.imap && <TextField {...bind("readSince")} type="date" />}
      <details>
        <summary>{t("advanced")}</summary>
        <div class="stack">
          <TextField {...bind("user")} placeholder={draft.address} />
          {draft.imap && <TextField {...bind("folder")} placeholder="INBOX" />}
          {oauth && servers}
          {oauth && (
            <TextField {...bind("tokenUrl")} placeholder={oauth.tokenUrl(draft.address ?? "")} />
          )}
        </div>
      </details>
    </>
  );
}

function ServerFields({ form, protocol }: FieldsProps & { protocol: "imap" | "smtp" }) {
  const server = form.draft[protocol];
  if (!server) return null;

  const ports = USUAL_PORTS[protocol];
  const change = (values: MailboxServer) => form.change({ [protocol]: { ...server, ...values } });
  const changeEncryption = (encryption = "") => {
    const hasUsualPort = server.port === ports[server.encryption ?? ""];
    change({ encryption, port: hasUsualPort ? ports[encryption] : server.port });
  };
  const options = Object.keys(ports).map((value) => ({
    value,
    label: value === "none" ? t("noEncryption") : value.toUpperCase(),
  }));
  return (
    <fieldset class="mailbox-server" aria-label={protocol.toUpperCase()}>
      <TextField
        label={t(`field.${protocol}`)}
        required
        placeholder={`${protocol}.shop.example`}
        problem={form.problemAt(protocol)}
        value={server.host}
        onChange={(host) => change({ host: host?.trim() })}
      />
      <SelectField
        label={t("encryption")}
        options={options}
        value={server.encryption}
        onChange={changeEncryption}
      />
      <NumberField
        label={t("port")}
        min={1}
        max={65_535}
        value={server.port}
        onChange={(port) => change({ port })}
      />
    </fieldset>
  );
}
