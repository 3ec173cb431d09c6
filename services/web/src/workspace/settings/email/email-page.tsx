// The sender of the site's mails, its incoming addresses and its templates.

import type { DocumentIncomingAddress } from "../document/site-document";
import {
  Card,
  FieldRow,
  ListEditor,
  Page,
  SelectField,
  Setting,
  TextField,
  useQueueOptions,
} from "../kit";
import { useDocument } from "../settings-store";
import { t as common } from "../texts";
import { MailboxCard } from "./mailbox-card";
import { ServerCard } from "./server-card";
import { TemplatesCard } from "./templates-card";
import { t } from "./texts";

export default function EmailPage() {
  const document = useDocument();
  return (
    <Page title={common("page.email")} description={t("intro")}>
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
      <AddressesCard />
      <Card title={t("relays")}>
        <Setting path={["email", "trusted_relays"]} placeholder="form@shop.example" />
      </Card>
      <TemplatesCard />
    </Page>
  );
}

function AddressesCard() {
  const document = useDocument();
  const queues = useQueueOptions();
  const bind = (index: number, field: string) =>
    document.bind<string>(["email", "addresses", index, field]);
  return (
    <Card title={common("field.addresses")} description={t("addressesHelp")}>
      <ListEditor
        {...document.bind<DocumentIncomingAddress[]>(["email", "addresses"])}
        createItem={() => ({ address: "" })}
        addLabel={t("addAddress")}
        itemLabel={({ address }) => address || common("field.address")}
        renderItem={({ address }, index) => (
          <FieldRow>
            <TextField
              label={common("field.address")}
              type="email"
              path={bind(index, "address").path}
              value={address}
              onChange={(text = "") => bind(index, "address").onChange(text)}
            />
            <SelectField
              label={common("field.queue")}
              options={[{ value: "", label: t("automaticQueue") }, ...queues]}
              {...bind(index, "queue")}
            />
          </FieldRow>
        )}
      />
    </Card>
  );
}
