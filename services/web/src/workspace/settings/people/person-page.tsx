// The settings of one member of the team.

import { useState } from "preact/hooks";
import { useAdmin } from "../admin-store";
import type { DocumentPath } from "../document/document-path";
import { type DocumentAgent, queueTitle } from "../document/site-document";
import {
  Button,
  Card,
  CheckboxGroup,
  ConfirmDialog,
  EmptyState,
  FieldRow,
  NumberField,
  Page,
  SelectField,
  StringListField,
  SwitchField,
  TextField,
} from "../kit";
import { languageName, VISITOR_LANGUAGES } from "../kit/languages";
import { pageHref } from "../routing";
import { type CreatedLink, createLink, LinkDialog } from "./link-dialog";
import { type HigherRole, RoleField } from "./role-field";
import { t } from "./texts";

/** The document may limit the chats of a queue, which this page keeps. */
type ServedQueue = string | { name: string; max: number };

const DEFAULT_CAPACITY = 4;
const NEW_SKILL_LEVEL = 3;
const SKILL_LEVELS = ["1", "2", "3", "4", "5"] as const;

export function PersonPage({ email, isInvited }: { email: string; isInvited: boolean }) {
  const { document } = useAdmin();
  const back = { href: pageHref("people"), label: t("people") };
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
        {!saved.bot && <RoleField {...document.bind<HigherRole>(at("role"))} />}
      </Card>
      <Card title={t("chats")}>
        <NumberField
          label={t("capacity")}
          min={1}
          max={100}
          placeholder={String(DEFAULT_CAPACITY)}
          {...document.bind<number>(at("capacity"))}
        />
        <QueuesField path={at("queues")} />
        <LanguagesField path={at("languages")} />
        <SkillsField path={at("skills")} />
      </Card>
      <Card title={t("access")}>
        {!saved.disabled && !saved.bot && <AccessActions person={saved} isInvited={isInvited} />}
        <SwitchField
          label={t("disable")}
          help={t("disableHelp")}
          {...document.bindSwitch(at("disabled"))}
        />
      </Card>
    </Page>
  );
}

function QueuesField({ path }: { path: DocumentPath }) {
  const { document } = useAdmin();
  const served = document.get<ServedQueue[]>(path) ?? [];
  const nameOf = (queue: ServedQueue) => (typeof queue === "string" ? queue : queue.name);
  const keepLimit = (name: string) => served.find((queue) => nameOf(queue) === name) ?? name;
  return (
    <CheckboxGroup
      label={t("queues")}
      help={t("queuesHelp")}
      path={path}
      options={(document.draft.queues ?? []).map((queue) => ({
        value: queue.name,
        label: queueTitle(queue),
      }))}
      value={served.map(nameOf)}
      onChange={(names) => document.set(path, names?.map(keepLimit))}
    />
  );
}

function LanguagesField({ path }: { path: DocumentPath }) {
  const field = useAdmin().document.bind<string[]>(path);
  const [languages] = useState(() => [...new Set([...VISITOR_LANGUAGES, ...(field.value ?? [])])]);
  const options = languages.map((value) => ({ value, label: languageName(value) }));
  return (
    <CheckboxGroup label={t("languages")} help={t("languagesHelp")} options={options} {...field} />
  );
}

function SkillsField({ path }: { path: DocumentPath }) {
  const { document } = useAdmin();
  const levels = new Map(Object.entries(document.get<Record<string, number>>(path) ?? {}));
  const names = [...levels.keys()];
  const setNames = (next: string[] | undefined) => {
    const skills = next?.map((name) => [name, levels.get(name) ?? NEW_SKILL_LEVEL]);
    document.set(path, skills && Object.fromEntries(skills));
  };
  return (
    <>
      <StringListField
        label={t("skills")}
        help={t("skillsHelp")}
        problem={names.every((name) => /^[a-z0-9-]{1,64}$/.test(name)) ? undefined : t("skillName")}
        path={path}
        normalize={(text) => text.toLowerCase().replace(/\s+/g, "-")}
        value={names}
        onChange={setNames}
      />
      {names.length > 0 && (
        <FieldRow>
          {names.map((skill) => (
            <SelectField
              key={skill}
              label={t("skillLevel", { skill })}
              options={SKILL_LEVELS.map((value) => ({ value, label: t(`level.${value}`) }))}
              value={String(levels.get(skill))}
              onChange={(level) => document.set([...path, skill], Number(level))}
            />
          ))}
        </FieldRow>
      )}
    </>
  );
}

function AccessActions({ person, isInvited }: { person: DocumentAgent; isInvited: boolean }) {
  const admin = useAdmin();
  const [link, setLink] = useState<CreatedLink>();
  const [isSigningOut, setSigningOut] = useState(false);
  const [isResetting, setResetting] = useState(false);
  const purpose = isInvited ? "PASSWORD_LINK_PURPOSE_INVITATION" : "PASSWORD_LINK_PURPOSE_RESET";
  const { name, email: account } = person;
  const resetFactor = async () => {
    if (await admin.attempt(() => admin.call("ResetSecondFactor", { account })))
      admin.showToast(t("factorReset", { name }));
  };
  const signOut = async () => {
    if (await admin.attempt(() => admin.call("SignOutAccount", { account })))
      admin.showToast(t("signedOut", { name }));
  };
  return (
    <div class="section-actions">
      <Button
        onClick={async () => setLink(await admin.attempt(() => createLink(admin, person, purpose)))}
      >
        {isInvited ? t("newInvitation") : t("resetPassword")}
      </Button>
      <Button onClick={() => setSigningOut(true)}>{t("signOut")}</Button>
      <Button onClick={() => setResetting(true)}>{t("resetFactor")}</Button>
      {isResetting && (
        <ConfirmDialog
          title={t("resetFactor")}
          confirmLabel={t("resetFactor")}
          confirm={resetFactor}
          close={() => setResetting(false)}
        >
          <p>{t("resetFactorEffect", { name })}</p>
        </ConfirmDialog>
      )}
      {link && <LinkDialog link={link} close={() => setLink(undefined)} />}
      {isSigningOut && (
        <ConfirmDialog
          title={t("signOut")}
          confirmLabel={t("signOut")}
          confirm={signOut}
          close={() => setSigningOut(false)}
        >
          <p>{t("signOutEffect", { name })}</p>
        </ConfirmDialog>
      )}
    </div>
  );
}
