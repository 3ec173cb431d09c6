// The site's mailboxes, the sender of its emails, and its templates.

import { Card, FieldRow, Page, Setting } from "../../kit";
import { useOnlyItemWithSetting } from "../../routing";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { CONNECTION_KINDS } from "../mailboxes/connection-draft";
import { MailboxList } from "../mailboxes/mailbox-list";
import { MailboxPage, NewMailboxPage } from "../mailboxes/mailbox-page";
import { useMailboxes } from "../mailboxes/use-mailboxes";
import { MailboxCard } from "./mailbox-card";
import { ServerCard } from "./server-card";
import { TemplatesCard } from "./templates-card";
import { t } from "./texts";

/** `rest` is the address of a mailbox, or `new.KIND`. */
export default function EmailPage({ rest }: { rest: string }) {
  const document = useDocument();
  const mailboxes = useMailboxes();
  const { addresses = [] } = document.draft.email ?? {};
  const onlyMailbox = useOnlyItemWithSetting("email.addresses", addresses);
  const address = rest || onlyMailbox?.address || "";

  const kind = CONNECTION_KINDS.find((kind) => rest === `new.${kind}`);
  if (kind) return <NewMailboxPage key={rest} {...{ mailboxes, kind }} />;
  const index = addresses.findIndex((one) => one.address === address);
  if (index >= 0) return <MailboxPage key={address} {...{ address, mailboxes, index }} />;

  return (
    <Page title={common("page.email")} description={t("intro")}>
      <MailboxList mailboxes={mailboxes} />
      <ServerCard />
      <MailboxCard />
      <Card title={t("sending")}>
        <FieldRow>
          <Setting path={["email", "sender_address"]} placeholder="support@shop.example" />
          <Setting path={["email", "sender_name"]} placeholder={document.draft.title} />
        </FieldRow>
        <Setting path={["email", "unread_after"]} />
        <Setting path={["email", "notify_agents_after"]} />
        <Setting path={["email", "only_sender_address"]} />
      </Card>
      <Card title={t("relays")}>
        <Setting path={["email", "trusted_relays"]} placeholder="form@shop.example" />
      </Card>
      <TemplatesCard />
    </Page>
  );
}
