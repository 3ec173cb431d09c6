// The webhooks and the cards. Their settings belong to the draft; their actions apply at once.

import "./webhooks.css";
import { PlusIcon, ShoppingBagIcon, WebhookIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useQuery } from "../../../store/use-workspace";
import { isCard } from "../../document/site-document";
import { Button, Card, EmptyState, LoadFailure, Page } from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { t } from "./texts";
import { WebhookCard } from "./webhook-card";
import { AddWebhookDialog } from "./webhook-dialogs";
import { MAX_WEBHOOKS, webhooksOf } from "./webhook-document";

const REFRESH_INTERVAL_MS = 5_000;

export const WebhooksPage = () => <WebhookList page="webhooks" />;
export const CardsPage = () => <WebhookList page="cards" />;

function WebhookList({ page }: { page: "webhooks" | "cards" }) {
  const document = useDocument();
  const webhooks = webhooksOf(document.draft);
  // The page Actions has the MCP servers.
  const shown = [...webhooks.entries()].filter(
    ([, webhook]) => webhook.format !== "mcp" && isCard(webhook) === (page === "cards"),
  );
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
      <PlusIcon /> {t(`add.${page}`)}
    </Button>
  );
  return (
    <Page
      title={common(`page.${page}`)}
      description={t(`intro.${page}`)}
      actions={shown.length > 0 && addButton}
    >
      <LoadFailure {...list} />
      {shown.length === 0 && (
        <Card>
          <EmptyState
            title={t(`emptyTitle.${page}`)}
            Icon={page === "cards" ? ShoppingBagIcon : WebhookIcon}
            action={addButton}
          >
            {t(`emptyText.${page}`)}
          </EmptyState>
        </Card>
      )}
      {shown.map(([index, webhook]) => (
        <WebhookCard
          key={webhook.name}
          {...{ webhook, index }}
          status={list.data?.webhooks?.find(({ name }) => name === webhook.name)}
          eventTypes={list.data?.eventTypes ?? []}
          reload={list.reload}
        />
      ))}
      {isAdding && <AddWebhookDialog page={page} close={() => setAdding(false)} />}
    </Page>
  );
}
