// The settings of one member of the team.

import { useState } from "preact/hooks";
import { useQuery } from "../../../store/use-workspace";
import { AddMenu } from "../../conversations/rules/form-parts";
import type { DocumentPath } from "../../document/document-path";
import type { DocumentAgent } from "../../document/site-document";
import {
  Button,
  Card,
  ConfirmButton,
  EmptyState,
  ListEditor,
  Notice,
  NumberField,
  Page,
  Setting,
  SwitchField,
  TextField,
  useQueueOptions,
  useSetting,
} from "../../kit";
import { FieldGroup } from "../../kit/field";
import { settingsHref } from "../../routing";
import { useDocument, useSettings } from "../../settings-store";
import { t as common } from "../../texts";
import { type CreatedLink, createLink, LinkDialog } from "./link-dialog";
import { type NamedRole, RoleField } from "./role-field";
import { SkillsField } from "./skills-field";
import { t } from "./texts";

type ServedQueue = NonNullable<DocumentAgent["queues"]>[number];

export function PersonPage({ email, isInvited }: { email: string; isInvited: boolean }) {
  const document = useDocument();
  const back = { href: settingsHref("people"), label: common("page.people") };
  const index = document.draft.agents?.findIndex((agent) => agent.email === email) ?? -1;
  const saved = document.saved.agents?.find((agent) => agent.email === email);
  if (index < 0 || !saved)
    return (
      <Page title={email} back={back}>
        <EmptyState title={t("noSuchPerson")} />
      </Page>
    );
  const at = (key: string): DocumentPath => ["agents", index, key];
  return (
    <Page title={saved.name} description={email} back={back}>
      <Card title={t("account")}>
        <TextField
          label={t("name")}
          help={t("nameHelp")}
          required
          maxLength={80}
          {...document.bind<string>(at("name"))}
        />
        {!saved.bot && <RoleField {...document.bind<NamedRole>(at("role"))} />}
        {!saved.role && <Setting path={at("bot")} />}
      </Card>
      <Card title={t("chats")}>
        <Setting path={at("capacity")} />
        <QueuesField path={at("queues")} />
        <Setting path={at("languages")} />
        <SkillsField path={at("skills")} />
      </Card>
      <Card title={t("access")}>
        {!saved.disabled && !saved.bot && <AccessActions person={saved} isInvited={isInvited} />}
        <SwitchField
          label={t("disable")}
          help={t("disableHelp")}
          {...document.bindSwitch(at("disabled"))}
        />
        {document.draft.agents?.[index]?.disabled && <CreatedKeys email={email} />}
      </Card>
    </Page>
  );
}

// These keys are not revoked with the account, because the shop may depend on them.
function CreatedKeys({ email }: { email: string }) {
  const keys = useQuery("ListApiKeys", {}).data?.keys?.filter((key) => key.creatorEmail === email);
  if (!keys?.length) return null;
  return (
    <Notice action={<a href={settingsHref("keys")}>{common("page.keys")}</a>}>
      {t("createdKeys", { names: keys.map((key) => key.bot?.name).join(", ") })}
    </Notice>
  );
}

function QueuesField({ path }: { path: DocumentPath }) {
  const document = useDocument();
  const field = useSetting<ServedQueue[]>(path);
  const served = field.value ?? [];
  const queues = useQueueOptions();
  const nameOf = (queue: ServedQueue) => (typeof queue === "string" ? queue : queue.name);
  const titleOf = (queue: ServedQueue) =>
    queues.find(({ value }) => value === nameOf(queue))?.label ?? nameOf(queue);
  const renderItem = (queue: ServedQueue, index: number) => {
    const name = nameOf(queue);
    return (
      <div class="cluster">
        <strong class="grow">{titleOf(queue)}</strong>
        <span class="caption">{t("chatsAtOnce")}</span>
        <NumberField
          hideLabel
          placeholder={t("noLimit")}
          label={t("queueLimit", { queue: titleOf(queue) })}
          min={1}
          {...document.bind<number>([...path, index, "max"])}
          onChange={(max) =>
            document.set([...path, index], max === undefined ? name : { name, max })
          }
        />
      </div>
    );
  };
  return (
    <FieldGroup {...field} help={t("queuesHelp")}>
      <div class="action-fields served-queues">
        <ListEditor {...field} sortable itemLabel={titleOf} renderItem={renderItem} />
        <AddMenu
          label={t("addQueue")}
          options={queues.filter(({ value }) => !served.map(nameOf).includes(value))}
          add={(name) => field.onChange([...served, name])}
        />
      </div>
    </FieldGroup>
  );
}

function AccessActions({ person, isInvited }: { person: DocumentAgent; isInvited: boolean }) {
  const settings = useSettings();
  const [link, setLink] = useState<CreatedLink>();
  const purpose = isInvited ? "PASSWORD_LINK_PURPOSE_INVITATION" : "PASSWORD_LINK_PURPOSE_RESET";
  const { name, email: account } = person;
  const resetFactor = async () => {
    if (await settings.tryCall("ResetTwoFactor", { account }))
      settings.staff.showToast(t("factorReset", { name }));
  };
  const signOut = async () => {
    if (await settings.tryCall("SignOutAccount", { account }))
      settings.staff.showToast(t("signedOut", { name }));
  };
  return (
    <div class="section-actions">
      <Button
        onClick={async () =>
          setLink(await settings.attempt(() => createLink(settings, person, purpose)))
        }
      >
        {isInvited ? t("newInvitation") : t("resetPassword")}
      </Button>
      <ConfirmButton label={t("signOut")} submit={signOut}>
        <p>{t("signOutEffect", { name })}</p>
      </ConfirmButton>
      <ConfirmButton label={t("resetFactor")} submit={resetFactor}>
        <p>{t("resetFactorEffect", { name })}</p>
      </ConfirmButton>
      {link && <LinkDialog link={link} close={() => setLink(undefined)} />}
    </div>
  );
}
