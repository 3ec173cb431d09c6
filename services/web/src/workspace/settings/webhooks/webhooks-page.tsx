// The webhooks of the site. Their settings belong to the draft; their actions apply at once.

import "./webhooks.css";
import { useEffect, useState } from "preact/hooks";
import { createIcon } from "../../../ui/icons";
import { PlusIcon } from "../admin-icons";
import { useAdmin } from "../admin-store";
import { Button, Card, EmptyState, FormDialog, LoadFailure, Page, TextField } from "../kit";
import { toUniqueName } from "../queues/queue-edits";
import { t as common } from "../texts";
import { useAdminCall } from "../use-admin-call";
import { t } from "./texts";
import { WebhookCard } from "./webhook-card";
import { isWebhookUrl, MAX_WEBHOOKS, webhooksOf } from "./webhook-document";

const REFRESH_INTERVAL_MS = 5_000;

const WebhookIcon = createIcon(
  <path d="M9 3.5V8M15 3.5V8M6.5 8h11v3.5a5.5 5.5 0 01-11 0zM12 17v3.5" />,
);

export const WEBHOOKS_PAGE = {
  path: "webhooks",
  title: () => common("field.webhooks"),
  Icon: WebhookIcon,
  View: WebhooksPage,
  sections: ["webhooks"],
};

function WebhooksPage() {
  const { document } = useAdmin();
  const webhooks = webhooksOf(document.draft);
  const list = useAdminCall("ListWebhooks", {}, [document.version]);
  const [isAdding, setAdding] = useState(false);
  useEffect(() => {
    const timer = setInterval(() => window.document.hidden || list.reload(), REFRESH_INTERVAL_MS);
    return () => clearInterval(timer);
  }, []);
  const addButton = (
    <Button
      class="primary"
      disabled={webhooks.length >= MAX_WEBHOOKS}
      onClick={() => setAdding(true)}
    >
      <PlusIcon /> {t("add")}
    </Button>
  );
  return (
    <Page
      title={common("field.webhooks")}
      description={t("intro")}
      actions={webhooks.length > 0 && addButton}
    >
      <LoadFailure {...list} />
      {webhooks.length === 0 && (
        <Card>
          <EmptyState title={t("emptyTitle")} Icon={WebhookIcon} action={addButton}>
            {t("emptyText")}
          </EmptyState>
        </Card>
      )}
      {webhooks.map((webhook, index) => (
        <WebhookCard
          key={webhook.name}
          {...{ webhook, index }}
          status={list.data?.webhooks?.find(({ name }) => name === webhook.name)}
          eventTypes={list.data?.eventTypes ?? []}
          reload={list.reload}
        />
      ))}
      {isAdding && <AddDialog close={() => setAdding(false)} />}
    </Page>
  );
}

function AddDialog({ close }: { close(): void }) {
  const { document } = useAdmin();
  const [title = "", setTitle] = useState<string>();
  const [typedUrl, setUrl] = useState<string>();
  const url = typedUrl?.trim() ?? "";
  const submit = async () => {
    const webhooks = webhooksOf(document.draft);
    // With the name of a webhook that the draft has removed, it would get that one's secret.
    const name = toUniqueName(title, "webhook", [...webhooks, ...webhooksOf(document.saved)]);
    document.set(["webhooks"], [...webhooks, { name, url }]);
    return true;
  };
  return (
    <FormDialog
      title={t("add")}
      submitLabel={common("add")}
      canSubmit={title.trim() !== "" && isWebhookUrl(url)}
      {...{ submit, close }}
    >
      <TextField label={common("field.name")} placeholder="crm" value={title} onChange={setTitle} />
      <TextField
        label={common("field.url")}
        help={t("urlHelp")}
        type="url"
        placeholder="https://crm.example/frontdesk"
        value={typedUrl}
        onChange={setUrl}
      />
    </FormDialog>
  );
}
