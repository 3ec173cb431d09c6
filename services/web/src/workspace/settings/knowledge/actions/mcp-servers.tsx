// Connects an MCP server, and lists its tools. The server is saved at once, because only a saved
// one can be asked. The tools that the owner chooses join the draft.

import type { ListMcpToolsResponse } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { describeFailure } from "../../../problems/problem-texts";
import { toUniqueName } from "../../conversations/queues/queue-edits";
import type { DocumentWebhook } from "../../document/site-document";
import {
  Badge,
  Button,
  Card,
  ConfirmButton,
  FormDialog,
  Loading,
  Notice,
  ProblemText,
  TextField,
} from "../../kit";
import { siteLanguages } from "../../kit/languages";
import { useDocument, useSettings } from "../../settings-store";
import { t as common } from "../../texts";
import { t } from "./texts";
import { createToolAction, readDefinition } from "./tool-actions";

export function useMainLanguage(): string {
  return siteLanguages(useDocument().draft)[0] ?? "en";
}

/** With the address of a known server, it only replaces that one's token. */
export function ConnectServerDialog(props: { url: string; close(): void }) {
  const settings = useSettings();
  const { document } = settings;
  const [typedUrl, setUrl] = useState<string | undefined>(props.url);
  const [token, setToken] = useState<string>();
  const [problem, setProblem] = useState<string>();
  const url = typedUrl?.trim() ?? "";

  const saveServer = async () => {
    const { saved, draft, version } = document;
    const { webhooks = [] } = saved;
    const known = webhooks.find((one) => one.format === "mcp" && one.url === url);
    if (known) return known.name;

    const name = toUniqueName("mcp", "mcp", [...webhooks, ...(draft.webhooks ?? [])]);
    const next = { ...saved, webhooks: [...webhooks, { name, url, format: "mcp" as const }] };
    const problems = await settings.attempt(() => document.replaceSaved(next, version));
    setProblem(problems?.join(" "));
    return problems?.length === 0 ? name : undefined;
  };
  const submit = async () => {
    const name = await saveServer();
    const issuedSecret = token?.trim().replace(/^Bearer /i, "");
    if (!name || !issuedSecret) return name !== undefined;
    return (await settings.tryCall("CreateWebhookSecret", { name, issuedSecret })) !== undefined;
  };

  return (
    <FormDialog
      title={t("connectServer")}
      submitLabel={t("connect")}
      canSubmit={url !== ""}
      submit={submit}
      close={props.close}
    >
      <TextField
        label={common("field.url")}
        type="url"
        placeholder="https://shop.example/mcp"
        problem={problem}
        value={typedUrl}
        onChange={setUrl}
      />
      <TextField
        label={t("token")}
        help={t("tokenHelp")}
        type="password"
        value={token}
        onChange={setToken}
      />
    </FormDialog>
  );
}

interface ServerCardProps {
  server: DocumentWebhook;
  listing: { data?: ListMcpToolsResponse; error?: unknown; reload(): void };
  replaceToken(): void;
}

export function ServerCard({ server, listing, replaceToken }: ServerCardProps) {
  const document = useDocument();
  const language = useMainLanguage();
  const { actions = [], webhooks = [] } = document.draft;
  const own = actions.filter(({ webhook }) => webhook === server.name);
  const [isOpen, setOpen] = useState(own.length === 0);
  const tools = listing.data?.tools ?? [];

  const add = (name: string, definition: string) => {
    const place = { name: toUniqueName(name, "tool", actions), webhook: server.name };
    const action = createToolAction(place, { name, definition }, language);
    document.set(["actions"], [...actions, action]);
  };
  const remove = () => {
    const keep = (list: unknown[]) => (list.length > 0 ? list : undefined);
    document.set(["actions"], keep(actions.filter((action) => !own.includes(action))));
    document.set(["webhooks"], keep(webhooks.filter(({ name }) => name !== server.name)));
  };

  const buttons = (
    <>
      <Button onClick={replaceToken}>{t("replaceToken")}</Button>
      <ConfirmButton danger label={t("disconnect")} submit={remove}>
        <p>{t("disconnectText")}</p>
      </ConfirmButton>
    </>
  );
  return (
    <Card title={t("server", { name: server.name })} description={server.url} actions={buttons}>
      {listing.error !== undefined && (
        <Notice tone="bad" action={<Button onClick={listing.reload}>{t("tryAgain")}</Button>}>
          {describeFailure(listing.error)}
        </Notice>
      )}
      {!listing.data && !listing.error && <Loading />}
      {listing.data && tools.length === 0 && <ProblemText>{t("noTools")}</ProblemText>}
      {tools.length > 0 && (
        <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>{t("chooseTools", { number: tools.length })}</summary>
          <ul class="row-list">
            {tools.map(({ name = "", definition = "" }) => (
              <li key={name}>
                <div class="row-text">
                  <strong>{name}</strong>
                  <span class="muted">{readDefinition(definition).description}</span>
                </div>
                {own.some(({ tool }) => tool?.name === name) ? (
                  <Badge tone="good">{t("added")}</Badge>
                ) : (
                  <Button aria-label={t("addTool", { name })} onClick={() => add(name, definition)}>
                    {common("add")}
                  </Button>
                )}
              </li>
            ))}
          </ul>
        </details>
      )}
    </Card>
  );
}
