// The site's mailboxes, and the ways to connect another one.

import { ForwardIcon, LogInIcon, MailIcon, ServerIcon } from "lucide-preact";
import { ItemRow } from "../../conversations/rules/list-parts";
import { Badge, Card, LoadFailure, useQueueOptions } from "../../kit";
import { settingsHref } from "../../routing";
import { useDocument } from "../../settings-store";
import { CONNECTION_KINDS } from "./connection-draft";
import { t } from "./texts";
import type { SiteMailboxes } from "./use-mailboxes";

const KIND_ICONS = {
  google: LogInIcon,
  microsoft: LogInIcon,
  password: ServerIcon,
  forwarding: ForwardIcon,
};

export function MailboxList({ mailboxes }: { mailboxes: SiteMailboxes }) {
  const addresses = useDocument().draft.email?.addresses ?? [];
  const queues = useQueueOptions();
  const rows = addresses.map(({ address, sender_name, queue }, index) => {
    const mailbox = mailboxes.find(address);
    const error = mailbox?.receiveError || mailbox?.sendError;
    const facts = [
      sender_name,
      queues.find(({ value }) => value === queue)?.label,
      mailbox && (mailbox.imap?.host ?? t("kind.forwarding")),
    ];
    return (
      <ItemRow
        key={address}
        route={`email/${address}`}
        path={["email", "addresses", index]}
        leading={<MailIcon />}
        title={address}
        summary={error || facts.filter(Boolean).join(" · ")}
      >
        {error ? (
          <Badge tone="bad">{t("isBroken")}</Badge>
        ) : (
          mailbox?.imap && <Badge tone="good">{t("isConnected")}</Badge>
        )}
      </ItemRow>
    );
  });
  return (
    <>
      <LoadFailure {...mailboxes.list} />
      {rows.length > 0 && (
        <Card title={t("mailboxes")}>
          <ul class="card-rows">{rows}</ul>
        </Card>
      )}
      <Card title={t("connect")} description={t("connectHelp")}>
        <ConnectionKindLinks />
      </Card>
    </>
  );
}

export function ConnectionKindLinks() {
  return (
    <div class="rule-templates">
      {CONNECTION_KINDS.map((kind) => {
        const Icon = KIND_ICONS[kind];
        return (
          <a key={kind} href={settingsHref(`email/new.${kind}`)}>
            <Icon />
            <strong>{t(`kind.${kind}`)}</strong>
            <span class="muted">{t(`about.${kind}`)}</span>
          </a>
        );
      })}
    </div>
  );
}
