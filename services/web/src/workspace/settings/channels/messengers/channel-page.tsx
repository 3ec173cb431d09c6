// One channel: the steps at its platform, the values to paste there, and its state.

import type { SiteChannel } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { kindTitle } from "../../../channels/messengers/site-channels";
import { describeTime } from "../../../language/dates";
import { useStaffStore } from "../../../store/use-workspace";
import { Badge, Button, Card, ConfirmButton, CopyField, Notice, Page } from "../../kit";
import { openSettings, settingsHref } from "../../routing";
import { t as common } from "../../texts";
import { ChannelForm, type ChannelProps, settingLabel } from "./channel-form";
import { PlatformSteps } from "./platform-steps";
import { t } from "./texts";

type SavedProps = ChannelProps & { saved: SiteChannel };

/** Without it, Twilio does not repeat a request that has failed. */
const TWILIO_RETRIES = "#rc=3&rp=ct,rt,5xx";

export function ChannelPage(props: ChannelProps) {
  const { saved } = props;
  const { kind } = props.kind;
  const handbook = (
    <a class="secondary" href={`docs/channels/${kind}`} target="_blank" rel="noreferrer">
      {t("handbook")}
    </a>
  );
  return (
    <Page
      title={saved?.title ?? kindTitle(kind)}
      description={t.optional(`about.${kind}`)}
      back={{ href: settingsHref("channels"), label: common("page.channels") }}
      actions={handbook}
    >
      {saved && <StateCard {...props} saved={saved} />}
      <Card title={t(saved ? "finish" : "prepare")}>
        <PlatformSteps text={t.optional(saved ? `after.${kind}` : `before.${kind}`)} />
        {saved && <ValuesToPaste {...props} saved={saved} />}
      </Card>
      <ChannelForm {...props}>{saved && <RemoveButton {...props} saved={saved} />}</ChannelForm>
    </Page>
  );
}

function ValuesToPaste({ kind: { kind, settings = [] }, saved }: SavedProps) {
  const url = `${saved.webhookUrl ?? ""}${kind === "twilio" ? TWILIO_RETRIES : ""}`;
  const isReachable =
    url.startsWith("https:") || kind === "generic" || saved.settings?.polling === "true";
  const warning = !isReachable && <Notice tone="warning">{t("needsHttps")}</Notice>;
  // Frontdesk registers both values at Telegram itself.
  if (kind === "telegram") return warning;
  const generated = settings.filter(({ type }) => type === "generated");
  return (
    <>
      <CopyField label={t("address")} value={url} />
      {generated.map(({ name = "" }) => (
        <CopyField key={name} label={settingLabel(name)} value={saved.settings?.[name] ?? ""} />
      ))}
      {warning}
    </>
  );
}

export function ChannelBadge({ error, lastReceivedAt }: SiteChannel) {
  if (error) return <Badge tone="bad">{t("isBroken")}</Badge>;
  return lastReceivedAt ? <Badge tone="good">{t("works")}</Badge> : <Badge>{t("isSilent")}</Badge>;
}

function StateCard({ saved, reload }: SavedProps) {
  const store = useStaffStore();
  const [isTesting, setTesting] = useState(false);
  const { name, error, account = "", lastReceivedAt = "", lastRejectedAt = "" } = saved;
  const test = async () => {
    setTesting(true);
    const tested = await store.attempt(() => store.call("TestChannel", { name }));
    if (tested) store.showToast(t(tested.error ? "testFailed" : "testPassed"));
    setTesting(false);
    reload();
  };
  const button = (
    <Button aria-busy={isTesting} onClick={test}>
      {t("test")}
    </Button>
  );
  const received = lastReceivedAt
    ? t("lastReceived", { time: describeTime(lastReceivedAt) })
    : t("isSilent");
  return (
    <Card title={t("connection")} description={received} actions={button}>
      {error ? (
        <Notice tone="bad">
          {t("brokenSince", { time: describeTime(saved.brokenSince) })}
          <samp class="platform-error">{error}</samp>
        </Notice>
      ) : (
        <Notice tone="good">{account ? t("connectedAs", { account }) : t("testPassed")}</Notice>
      )}
      {lastRejectedAt > lastReceivedAt && (
        <Notice tone="warning">{t("lastRejected", { time: describeTime(lastRejectedAt) })}</Notice>
      )}
    </Card>
  );
}

function RemoveButton({ saved: { name }, reload }: SavedProps) {
  const store = useStaffStore();
  const remove = async () => {
    if (await store.attempt(() => store.call("DeleteChannel", { name }))) openSettings("channels");
    reload();
  };
  return (
    <ConfirmButton danger class="ghost danger" label={t("remove")} submit={remove}>
      {t("removeHelp")}
    </ConfirmButton>
  );
}
