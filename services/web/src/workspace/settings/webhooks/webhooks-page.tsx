// The webhooks of the site. Their settings belong to the draft; their actions apply at once.

import "./webhooks.css";
import { PlusIcon, WebhookIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useQuery } from "../../store/use-workspace";
import { Button, Card, EmptyState, FormDialog, LoadFailure, Page, TextField } from "../kit";
import { toUniqueName } from "../queues/queue-edits";
import { useDocument } from "../settings-store";
import { t as common } from "../texts";
import { t } from "./texts";
import { WebhookCard } from "./webhook-card";
import { isWebhookUrl, MAX_WEBHOOKS, webhooksOf } from "./webhook-document";

const REFRESH_INTERVAL_MS = 5_000;

export function WebhooksPage() {
  const document = useDocument();
  const webhooks = webhooksOf(document.draft);
  const list = useQuery(
    "ListWebhooks",
    {},
    { deps: [document.version], intervalMs: REFRESH_INTERVAL_MS },
  );
  const [isAdding, setAdding] = useState(false);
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
  const document = useDocument();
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
