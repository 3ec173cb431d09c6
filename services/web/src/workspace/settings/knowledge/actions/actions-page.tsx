// The calls to the shop that the assistant may make: those of webhooks, and the tools of MCP servers.

import "./actions.css";
import { ChevronDownIcon, PlugZapIcon, PlusIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useQuery } from "../../../store/use-workspace";
import type { DocumentAssistantAction, DocumentWebhook } from "../../document/site-document";
import {
  Button,
  Card,
  EmptyState,
  FieldGroup,
  Page,
  SelectField,
  Setting,
  TextField,
  useSetting,
} from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { WebhookArguments } from "./argument-fields";
import { ConnectServerDialog, ServerCard } from "./mcp-servers";
import { t } from "./texts";
import { PauseNotice, ToolArguments } from "./tool-fields";

function useWebhookOptions() {
  const { webhooks = [] } = useDocument().draft;
  const usable = webhooks.filter(({ format }) => format !== "mailchimp" && format !== "mcp");
  return usable.map(({ name, title }) => ({ value: name, label: title ?? name }));
}

export default function ActionsPage() {
  const { webhooks = [] } = useDocument().draft;
  const {
    value: actions = [],
    onChange,
    label,
  } = useSetting<DocumentAssistantAction[]>(["actions"]);
  const [webhook] = useWebhookOptions();
  const [dialogUrl, setDialogUrl] = useState<string>();
  const servers = webhooks.filter(({ format }) => format === "mcp");
  const others = [...actions.entries()].filter(([, action]) =>
    servers.every(({ name }) => name !== action.webhook),
  );
  const buttons = (
    <div class="section-actions">
      <Button class="primary" onClick={() => setDialogUrl("")}>
        <PlugZapIcon /> {t("connectServer")}
      </Button>
      {webhook ? (
        <Button onClick={() => onChange([...actions, { name: "", webhook: webhook.value }])}>
          <PlusIcon /> {t("addAction")}
        </Button>
      ) : (
        <a href="#/settings/webhooks">{t("addWebhookFirst")}</a>
      )}
    </div>
  );
  return (
    <Page title={label} description={t("intro")}>
      {servers.map((server) => (
        <ServerWithActions
          key={server.name}
          server={server}
          isConnecting={dialogUrl !== undefined}
          replaceToken={() => setDialogUrl(server.url)}
        />
      ))}
      <ActionList entries={others} />
      {actions.length + servers.length === 0 ? (
        <EmptyState title={t("noActions")} Icon={PlugZapIcon} action={buttons} />
      ) : (
        buttons
      )}
      <p>
        <a href="docs/assistant/actions" target="_blank" rel="noreferrer">
          {t("handbook")}
        </a>
      </p>
      {dialogUrl !== undefined && (
        <ConnectServerDialog url={dialogUrl} close={() => setDialogUrl(undefined)} />
      )}
    </Page>
  );
}

function ServerWithActions(props: {
  server: DocumentWebhook;
  /** The server may still lack its token. */
  isConnecting: boolean;
  replaceToken(): void;
}) {
  const { server, isConnecting, replaceToken } = props;
  const { draft, version } = useDocument();
  const request = isConnecting ? undefined : { name: server.name };
  const listing = useQuery("ListMcpTools", request, { deps: [version] });
  const own = [...(draft.actions ?? []).entries()].filter(([, one]) => one.webhook === server.name);
  return (
    <>
      {own.map(
        ([index, { tool, ...action }]) =>
          tool && (
            <PauseNotice
              key={index}
              action={{ ...action, tool }}
              path={["actions", index]}
              listing={listing.data}
            />
          ),
      )}
      <ServerCard {...{ server, listing, replaceToken }} />
      <ActionList entries={own} />
    </>
  );
}

/** Each action comes with its place in the document. */
function ActionList({ entries }: { entries: [number, DocumentAssistantAction][] }) {
  if (entries.length === 0) return null;
  return (
    <Card>
      <ul class="disclosure-list card-rows">
        {entries.map(([index, action]) => (
          <ActionEntry key={index} action={action} index={index} />
        ))}
      </ul>
    </Card>
  );
}

function ActionEntry({ action, index }: { action: DocumentAssistantAction; index: number }) {
  const document = useDocument();
  const isSaved = document.saved.actions?.some(({ name }) => name === action.name);
  const [wantsOpen, setOpen] = useState(!isSaved);
  const isOpen = wantsOpen || document.problemsAt(["actions", index]).length > 0;
  return (
    <li>
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <span class="disclosure-title">
            <strong>{action.name || t("newAction")}</strong>
            <span class="muted">{common(`value.${action.kind ?? "write"}`)}</span>
          </span>
          <ChevronDownIcon />
        </summary>
        <ActionFields action={action} path={["actions", index]} />
      </details>
    </li>
  );
}

function ActionFields(props: { action: DocumentAssistantAction; path: (string | number)[] }) {
  const { action, path } = props;
  const { tool } = action;
  const document = useDocument();
  const webhook = { ...useSetting<string>([...path, "webhook"]), options: useWebhookOptions() };
  return (
    <div class="disclosure-body">
      <div class="setting-row">
        <Setting path={[...path, "name"]} placeholder="cancel-order" />
        {!tool && <SelectField {...webhook} />}
      </div>
      <Setting path={[...path, "kind"]} />
      <Setting path={[...path, "examples"]} />
      <TextField multiline {...useSetting<string>([...path, "description"])} />
      {tool ? (
        <ToolArguments action={{ ...action, tool }} path={path} />
      ) : (
        <WebhookArguments action={action.name} path={path} />
      )}
      {action.kind === "read" && (
        <FieldGroup label={t("items")} help={t("itemsHelp")}>
          <div class="setting-row">
            <Setting path={[...path, "items", "list"]} />
            <Setting path={[...path, "items", "id"]} placeholder="number" />
            <Setting path={[...path, "items", "label"]} placeholder="{number}" />
          </div>
        </FieldGroup>
      )}
      <Setting path={[...path, "confirmation"]} />
      <Setting path={[...path, "answer"]} />
      <div>
        <Button class="secondary danger" onClick={() => document.set(path, undefined)}>
          {t("remove")}
        </Button>
      </div>
    </div>
  );
}
