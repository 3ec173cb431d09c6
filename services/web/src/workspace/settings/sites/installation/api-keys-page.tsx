// The keys with which bots and other programs sign in. Changes apply at once.

import type { ApiKey, CreateApiKeyRequest } from "@frontdesk/client/api";
import { KeyRoundIcon, PlusIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { describeTime } from "../../../language/dates";
import { useQuery } from "../../../store/use-workspace";
import {
  Badge,
  Button,
  Card,
  CheckboxGroup,
  ConfirmButton,
  EmptyState,
  FormDialog,
  LoadFailure,
  Loading,
  Page,
  SelectField,
  TextField,
} from "../../kit";
import { useSettings } from "../../settings-store";
import { t as common } from "../../texts";
import { SecretDialog } from "./secret-dialog";
import { t } from "./texts";

const SCOPES = [
  "API_KEY_SCOPE_READ",
  "API_KEY_SCOPE_SEND",
  "API_KEY_SCOPE_CONVERSATIONS_READ",
  "API_KEY_SCOPE_NOTES",
  "API_KEY_SCOPE_CONVERSATIONS_WRITE",
  "API_KEY_SCOPE_CUSTOMERS_READ",
  "API_KEY_SCOPE_CUSTOMERS_WRITE",
  "API_KEY_SCOPE_REPORTS",
  "API_KEY_SCOPE_AGENTS",
  "API_KEY_SCOPE_OFFBOARDING",
  "API_KEY_SCOPE_PRIVACY",
  "API_KEY_SCOPE_ARTICLES_READ",
  "API_KEY_SCOPE_ARTICLES",
  "API_KEY_SCOPE_IMPORT",
  "API_KEY_SCOPE_AUDIT",
  "API_KEY_SCOPE_MAILBOXES",
  "API_KEY_SCOPE_RELAY",
  "API_KEY_SCOPE_CONFIGURE",
  "API_KEY_SCOPE_EMAIL",
] as const;
const LIFETIME_DAYS = ["7", "30", "90", "365"];
const DAY_MS = 86_400_000;

export default function ApiKeysPage() {
  const settings = useSettings();
  const list = useQuery("ListApiKeys", {});
  const [isCreating, setCreating] = useState(false);
  const [secret, setSecret] = useState<string>();
  const create = async (request: CreateApiKeyRequest) => {
    const created = await settings.tryCall("CreateApiKey", request);
    setSecret(created?.apiKey);
    list.reload();
    return created !== undefined;
  };
  const revoke = async ({ id }: ApiKey) => {
    await settings.tryCall("RevokeApiKey", { keyId: id });
    list.reload();
  };
  const createButton = (
    <Button class="primary" onClick={() => setCreating(true)}>
      <PlusIcon /> {t("createKey")}
    </Button>
  );
  return (
    <Page title={common("page.keys")} description={t("apiKeysHelp")} actions={createButton}>
      <LoadFailure {...list} />
      <Card>
        {!list.data && !list.error && <Loading />}
        {list.data && !list.data.keys && <EmptyState title={t("noKeys")} Icon={KeyRoundIcon} />}
        {list.data?.keys && (
          <ul class="row-list">
            {list.data.keys.map((key) => (
              <li key={key.id}>
                <span class="row-text">
                  <strong>{key.bot?.name}</strong>
                  <span class="muted">
                    #{key.id} ·{" "}
                    {key.scopes?.map((scope) => t.optional(`scope.${scope}`)).join(", ")} ·{" "}
                    {t("createdAt", { time: describeTime(key.createdAt) })}
                    {key.creatorEmail && ` · ${t("keyCreator", { email: key.creatorEmail })}`}
                  </span>
                  <span class="muted">{describeUseAndExpiry(key)}</span>
                </span>
                {key.creatorLostAccess && <Badge tone="bad">{t("keyCreatorLeft")}</Badge>}
                <ConfirmButton
                  danger
                  class="secondary danger"
                  label={t("revoke")}
                  title={t("revokeTitle", { name: key.bot?.name ?? "" })}
                  submit={() => revoke(key)}
                >
                  <p>{t("revokeText")}</p>
                </ConfirmButton>
              </li>
            ))}
          </ul>
        )}
      </Card>
      {isCreating && <NewKeyDialog create={create} close={() => setCreating(false)} />}
      {secret && !isCreating && (
        <SecretDialog label={t("apiKey")} secret={secret} close={() => setSecret(undefined)} />
      )}
    </Page>
  );
}

function describeUseAndExpiry({ lastUsedAt, expiresAt }: ApiKey): string {
  const use = lastUsedAt ? t("lastUsed", { time: describeTime(lastUsedAt) }) : t("neverUsed");
  if (!expiresAt) return use;
  const state = Date.parse(expiresAt) > Date.now() ? "validUntil" : "expiredAt";
  return `${use} · ${t(state, { time: describeTime(expiresAt) })}`;
}

/** The handbook and `frontdesk ctl` call a scope by its short name, so the dialog shows that too. */
function describeScope(scope: (typeof SCOPES)[number]): string {
  const name = scope.replace("API_KEY_SCOPE_", "").toLowerCase();
  return `${t(`scope.${scope}`)} (${name})`;
}

interface NewKeyDialogProps {
  create(request: CreateApiKeyRequest): Promise<boolean>;
  close(): void;
}

function NewKeyDialog({ create, close }: NewKeyDialogProps) {
  const [bot, setBot] = useState<string>();
  const [scopes, setScopes] = useState<string[]>();
  const [days, setDays] = useState<string>();
  const submit = () => {
    const chosen = SCOPES.filter((scope) => scopes?.includes(scope));
    const expiresAt = days && new Date(Date.now() + Number(days) * DAY_MS).toISOString();
    return create({ bot: bot?.trim(), scopes: chosen, expiresAt });
  };
  return (
    <FormDialog
      title={t("createKey")}
      submitLabel={t("create")}
      canSubmit={Boolean(bot?.trim() && scopes)}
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
        options={SCOPES.map((value) => ({ value, label: describeScope(value) }))}
        value={scopes}
        onChange={setScopes}
      />
      <SelectField
        label={t("expiry")}
        options={[
          { value: "", label: t("never") },
          ...LIFETIME_DAYS.map((value) => ({ value, label: t("inDays", { days: value }) })),
        ]}
        value={days}
        onChange={setDays}
      />
    </FormDialog>
  );
}
