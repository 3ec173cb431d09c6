// The pages of one mailbox: its connection, its test, and the look of its replies.

import "./mailboxes.css";
import type { Mailbox } from "@frontdesk/client/api";
import type { RenderableProps } from "preact";
import { useState } from "preact/hooks";
import {
  Button,
  Card,
  ConfirmButton,
  CopyField,
  FieldRow,
  LoadFailure,
  Loading,
  Notice,
  Page,
  SelectField,
  Setting,
  TextField,
  useQueueOptions,
  useSetting,
} from "../../kit";
import { openSettings, settingsHref } from "../../routing";
import { useDocument, useSettings } from "../../settings-store";
import { t as common } from "../../texts";
import { PlatformSteps } from "../messengers/platform-steps";
import { CONNECTION_KINDS, type ConnectionKind, kindOfMailbox } from "./connection-draft";
import { ConnectionForm } from "./connection-form";
import { getRedirectUri } from "./oauth-sign-in";
import { t } from "./texts";
import type { MailboxTest, SiteMailboxes } from "./use-mailboxes";

interface NewMailboxProps {
  mailboxes: SiteMailboxes;
  kind: ConnectionKind;
}

interface SavedMailboxProps {
  mailboxes: SiteMailboxes;
  saved: Mailbox;
}

export function NewMailboxPage(props: NewMailboxProps) {
  return (
    <MailboxFrame title={t(`kind.${props.kind}`)} description={t(`about.${props.kind}`)}>
      <Card>
        <Connection {...props} />
      </Card>
    </MailboxFrame>
  );
}

/** `index` is the place of the address in the draft. */
export function MailboxPage(props: { mailboxes: SiteMailboxes; address: string; index: number }) {
  const { mailboxes, address, index } = props;
  const saved = mailboxes.find(address);
  return (
    <MailboxFrame title={address}>
      <LoadFailure {...mailboxes.list} />
      {saved && <TestCard {...{ mailboxes, saved }} />}
      <RepliesCard index={index} />
      {saved && <ConnectionCard {...{ mailboxes, saved }} />}
      {mailboxes.list.isLoading && <Loading />}
      <div>
        <RemoveMailboxButton address={address} hasOwnSmtp={!!saved?.smtp} />
      </div>
    </MailboxFrame>
  );
}

function MailboxFrame({
  title,
  description,
  children,
}: RenderableProps<{ title: string; description?: string }>) {
  const back = { href: settingsHref("email"), label: common("page.email") };
  const handbook = (
    <a class="secondary" href="docs/start/connect-a-mailbox" target="_blank" rel="noreferrer">
      {t("handbook")}
    </a>
  );
  return (
    <Page {...{ title, description, back }} actions={handbook}>
      {children}
    </Page>
  );
}

function TestCard({ mailboxes, saved }: SavedMailboxProps) {
  const { address = "", receiveError, sendError } = saved;
  const test = mailboxes.tests[address];
  const isRunning = test === "running";
  // Most providers check senders, so only the exception gets a line.
  const verifiesNobody = !isRunning && saved.imap && saved.hasTestArrived && !saved.verifiesSenders;
  const button = (
    <Button aria-busy={isRunning} onClick={() => isRunning || mailboxes.runTest(address)}>
      {t("runTest")}
    </Button>
  );
  return (
    <Card title={t("test")} description={t("testHelp")} actions={button}>
      <TestResult test={latestTest(test, saved)} />
      {verifiesNobody && <p class="muted">{t("verifiesNobody")}</p>}
      {receiveError && <ServerFailure text={t("cannotReceive")} words={receiveError} />}
      {sendError && <ServerFailure text={t("cannotSend")} words={sendError} />}
    </Card>
  );
}

/** The server also knows of an email that came back late, or while this page was closed. */
function latestTest(own: MailboxTest, saved: Mailbox): MailboxTest {
  const isSettled = own === "running" || (own && own.failedStep !== "receive");
  if (isSettled || saved.receiveError || saved.sendError) return own;
  if (saved.hasTestArrived === undefined) return own;
  return saved.hasTestArrived ? {} : (own ?? { failedStep: "receive" });
}

function TestResult({ test }: { test: MailboxTest }) {
  if (!test) return null;
  if (test === "running") return <Notice>{t("testRunning")}</Notice>;
  if (!test.failedStep) return <Notice tone="good">{t("testPassed")}</Notice>;
  const text = t(test.failedStep === "send" ? "testNotSent" : "testNotReceived");
  return <ServerFailure text={text} words={test.error} />;
}

function ServerFailure({ text, words }: { text: string; words?: string }) {
  return (
    <Notice tone="bad">
      {text}
      {words && <samp class="platform-error">{words}</samp>}
    </Notice>
  );
}

function RepliesCard({ index }: { index: number }) {
  const { email, title } = useDocument().draft;
  const path = ["email", "addresses", index];
  const queues = [{ value: "", label: t("automaticQueue") }, ...useQueueOptions()];
  return (
    <Card title={t("replies")} description={t("repliesHelp")}>
      <FieldRow>
        <Setting path={[...path, "sender_name"]} placeholder={email?.sender_name ?? title} />
        <SelectField {...useSetting<string>([...path, "queue"])} options={queues} />
      </FieldRow>
      <TextField {...useSetting<string>([...path, "signature"])} multiline />
    </Card>
  );
}

function ConnectionCard(props: SavedMailboxProps) {
  const [chosen, setChosen] = useState<ConnectionKind>();
  const kind = chosen ?? kindOfMailbox(props.saved);
  const options = CONNECTION_KINDS.map((value) => ({ value, label: t(`kind.${value}`) }));
  return (
    <Card title={t("connection")}>
      <SelectField<ConnectionKind>
        label={t("method")}
        options={options}
        value={kind}
        onChange={setChosen}
      />
      <Connection key={kind} {...props} kind={kind} />
    </Card>
  );
}

function Connection({ mailboxes, kind, saved }: NewMailboxProps & { saved?: Mailbox }) {
  const settings = useSettings();
  const showAndTest = async (address: string) => {
    void mailboxes.runTest(address);
    await settings.attempt(() => settings.document.refresh());
    mailboxes.list.reload();
    openSettings(`email/${address}`);
    document.querySelector(".page")?.scrollIntoView();
  };
  return (
    <>
      <Preparation {...{ mailboxes, kind }} />
      <ConnectionForm {...{ kind, saved }} onConnected={showAndTest} />
    </>
  );
}

/** The steps at the provider, with the value to paste there. */
function Preparation({ mailboxes: { list }, kind }: NewMailboxProps) {
  if (kind === "password") return null;
  if (kind !== "forwarding")
    return (
      <>
        <PlatformSteps text={t(`steps.${kind}`)} />
        <CopyField label={t("redirectUri")} value={getRedirectUri()} />
      </>
    );

  if (!list.data) return null;
  const { forwardingAddress } = list.data;
  if (!forwardingAddress) return <Notice>{t("noForwardingAddress")}</Notice>;
  return <CopyField label={t("forwardTo")} help={t("forwardToHelp")} value={forwardingAddress} />;
}

function RemoveMailboxButton({ address, hasOwnSmtp }: { address: string; hasOwnSmtp: boolean }) {
  const document = useDocument();
  const remove = () => {
    const { addresses = [], sender_address } = document.draft.email ?? {};
    const others = addresses.filter((other) => other.address !== address);
    document.set(["email", "addresses"], others);
    // No other server may be allowed to send for this address.
    if (hasOwnSmtp && sender_address === address)
      document.set(["email", "sender_address"], others[0]?.address);
    openSettings("email");
  };
  return (
    <ConfirmButton danger class="ghost danger" label={t("remove")} submit={remove}>
      {t("removeHelp")}
    </ConfirmButton>
  );
}
