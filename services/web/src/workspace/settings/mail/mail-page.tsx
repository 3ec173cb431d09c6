// The sender of the site's mails, its incoming addresses and its templates.

import { useAdmin } from "../admin-store";
import { type DocumentIncomingAddress, queueTitle } from "../document/site-document";
import { Card, DurationField, FieldRow, ListEditor, Page, SelectField, TextField } from "../kit";
import { t as common } from "../texts";
import { ServerCard } from "./server-card";
import { TemplatesCard } from "./templates-card";
import { t } from "./texts";

export function MailPage() {
  const { document } = useAdmin();
  const bind = (field: string) => document.bind<string>(["mail", field]);
  return (
    <Page title={common("page.mail")} description={t("intro")}>
      <ServerCard />
      <Card title={t("sending")}>
        <FieldRow>
          <TextField
            label={common("field.sender_address")}
            help={t("senderHelp")}
            type="email"
            placeholder="support@shop.example"
            {...bind("sender_address")}
          />
          <TextField
            label={common("field.sender_name")}
            placeholder={document.draft.title}
            maxLength={80}
            {...bind("sender_name")}
          />
        </FieldRow>
        <DurationField
          label={common("field.unread_after")}
          help={t("unreadHelp")}
          units={["s", "m", "h"]}
          placeholder="10"
          {...bind("unread_after")}
        />
      </Card>
      <AddressesCard />
      <TemplatesCard />
    </Page>
  );
}

function AddressesCard() {
  const { document } = useAdmin();
  const queues = (document.draft.queues ?? []).map((queue) => ({
    value: queue.name,
    label: queueTitle(queue),
  }));
  const bind = (index: number, field: string) =>
    document.bind<string>(["mail", "addresses", index, field]);
  return (
    <Card title={common("field.addresses")} description={t("addressesHelp")}>
      <ListEditor<DocumentIncomingAddress>
        value={document.draft.mail?.addresses}
        onChange={(items) =>
          document.set(["mail", "addresses"], items.length > 0 ? items : undefined)
        }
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
