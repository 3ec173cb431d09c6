// The keys with which bots and other programs sign in. Changes apply at once.

import type { ApiKey, ApiKeyScope } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { useAdmin } from "../admin-store";
import {
  Button,
  Card,
  CheckboxGroup,
  ConfirmDialog,
  FormDialog,
  LoadFailure,
  TextField,
} from "../kit";
import { describeTime } from "../kit/dates";
import { useAdminCall } from "../use-admin-call";
import { SecretDialog } from "./secret-dialog";
import { t } from "./texts";

const SCOPES = [
  "API_KEY_SCOPE_READ",
  "API_KEY_SCOPE_SEND",
  "API_KEY_SCOPE_CONFIGURE",
  "API_KEY_SCOPE_MAIL",
] as const;

export function ApiKeysCard() {
  const admin = useAdmin();
  const list = useAdminCall("ListApiKeys", {});
  const [isCreating, setCreating] = useState(false);
  const [secret, setSecret] = useState<string>();
  const [revoking, setRevoking] = useState<ApiKey>();
  const create = async (bot: string, scopes: ApiKeyScope[]) => {
    const created = await admin.attempt(() => admin.call("CreateApiKey", { bot, scopes }));
    setSecret(created?.apiKey);
    list.reload();
    return created !== undefined;
  };
  const revoke = async () => {
    await admin.attempt(() => admin.call("RevokeApiKey", { keyId: revoking?.id }));
    list.reload();
  };
  const createButton = <Button onClick={() => setCreating(true)}>{t("createKey")}</Button>;
  return (
    <Card title={t("apiKeys")} description={t("apiKeysHelp")} actions={createButton}>
      <LoadFailure {...list} />
      {list.data?.keys && (
        <ul class="row-list">
          {list.data.keys.map((key) => (
            <li key={key.id}>
              <span class="row-text">
                <strong>{key.bot?.name}</strong>
                <span class="muted">
                  {key.scopes?.map((scope) => t.optional(`scope.${scope}`)).join(", ")} ·{" "}
                  {t("createdAt", { time: describeTime(key.createdAt) })}
                </span>
              </span>
              <Button class="secondary danger" onClick={() => setRevoking(key)}>
                {t("revoke")}
              </Button>
            </li>
          ))}
        </ul>
      )}
      {isCreating && <NewKeyDialog create={create} close={() => setCreating(false)} />}
      {secret && !isCreating && (
        <SecretDialog label={t("apiKey")} secret={secret} close={() => setSecret(undefined)} />
      )}
      {revoking && (
        <ConfirmDialog
          title={t("revokeTitle", { name: revoking.bot?.name ?? "" })}
          confirmLabel={t("revoke")}
          danger
          confirm={revoke}
          close={() => setRevoking(undefined)}
        >
          <p>{t("revokeText")}</p>
        </ConfirmDialog>
      )}
    </Card>
  );
}

interface NewKeyDialogProps {
  create(bot: string, scopes: ApiKeyScope[]): Promise<boolean>;
  close(): void;
}

function NewKeyDialog({ create, close }: NewKeyDialogProps) {
  const [bot, setBot] = useState<string>();
  const [scopes, setScopes] = useState<string[] | undefined>(SCOPES.slice(0, 2));
  const [isBusy, setBusy] = useState(false);
  const submit = () => {
    setBusy(true);
    const chosen = SCOPES.filter((scope) => scopes?.includes(scope));
    return create(bot?.trim() ?? "", chosen).finally(() => setBusy(false));
  };
  return (
    <FormDialog
      title={t("createKey")}
      submitLabel={t("create")}
      canSubmit={Boolean(bot?.trim() && scopes) && !isBusy}
      {...{ submit, close }}
    >
      <TextField
        label={t("botName")}
        help={t("botNameHelp")}
        maxLength={80}
        value={bot}
        onChange={setBot}
      />
      <CheckboxGroup
        label={t("scopes")}
        help={t("scopesHelp")}
        options={SCOPES.map((value) => ({ value, label: t(`scope.${value}`) }))}
        value={scopes}
        onChange={setScopes}
      />
    </FormDialog>
  );
}
