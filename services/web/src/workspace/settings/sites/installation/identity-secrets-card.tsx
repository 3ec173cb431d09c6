// The secrets with which a shop vouches for its signed-in customers. Secrets change at once.

import type { IdentitySecret } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { describeTime } from "../../../language/dates";
import { useQuery } from "../../../store/use-workspace";
import {
  Badge,
  Button,
  Card,
  ConfirmButton,
  FormDialog,
  LoadFailure,
  Setting,
  SwitchField,
} from "../../kit";
import { useSettings } from "../../settings-store";
import { t as common } from "../../texts";
import { SecretDialog } from "./secret-dialog";
import { t } from "./texts";

/** A day is enough to put the new secret into the shop. */
const EXPIRE_OTHERS_IN = "86400s";

export function IdentitySecretsCard() {
  const settings = useSettings();
  const list = useQuery("ListIdentitySecrets", {});
  const secrets = list.data?.identitySecrets;
  const [isCreating, setCreating] = useState(false);
  const [expiresOthers, setExpiresOthers] = useState(false);
  const [secret, setSecret] = useState<string>();
  const create = async () => {
    const request = expiresOthers ? { expireOthersIn: EXPIRE_OTHERS_IN } : {};
    setSecret((await settings.tryCall("CreateIdentitySecret", request))?.secret);
    list.reload();
  };
  const remove = async ({ id }: IdentitySecret) => {
    await settings.tryCall("RemoveIdentitySecret", { secretId: id });
    list.reload();
  };
  const createButton = <Button onClick={() => setCreating(true)}>{t("createSecret")}</Button>;
  return (
    <Card title={common("field.identity")} description={t("secretsHelp")} actions={createButton}>
      <LoadFailure {...list} />
      {secrets && (
        <ul class="row-list">
          {secrets.map((entry) => (
            <SecretRow key={entry.id} entry={entry} remove={() => remove(entry)} />
          ))}
        </ul>
      )}
      <Setting path={["identity", "public_keys"]} />
      <Setting path={["identity", "allow_anonymous"]} />
      {isCreating && (
        <FormDialog
          title={t("createSecret")}
          submitLabel={t("create")}
          submit={create}
          close={() => setCreating(false)}
        >
          <p>{t("createSecretText")}</p>
          {secrets && (
            <SwitchField
              label={t("expireOthers")}
              value={expiresOthers}
              onChange={setExpiresOthers}
            />
          )}
        </FormDialog>
      )}
      {secret && !isCreating && (
        <SecretDialog label={t("secret")} secret={secret} close={() => setSecret(undefined)} />
      )}
    </Card>
  );
}

function SecretRow({ entry, remove }: { entry: IdentitySecret; remove(): unknown }) {
  const { createdAt, expiresAt, tokenKeyRemoved } = entry;
  return (
    <li>
      <span class="row-text">
        <strong>{t("createdAt", { time: describeTime(createdAt) })}</strong>
        <span class="muted">
          {expiresAt ? t("validUntil", { time: describeTime(expiresAt) }) : t("validUntilRemoved")}
        </span>
      </span>
      {tokenKeyRemoved && <Badge tone="bad">{t("noLongerWorks")}</Badge>}
      <ConfirmButton
        danger
        class="secondary danger"
        label={t("remove")}
        title={t("removeSecretTitle")}
        submit={remove}
      >
        <p>{t("removeSecretText")}</p>
      </ConfirmButton>
    </li>
  );
}
