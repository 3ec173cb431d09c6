// Frontdesk as an MCP server, with the client of the official SDK.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import path from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { callApi } from "@frontdesk/client/api";
import { Client, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";
import { expectAccessible, expectEventually } from "../support/browser.mjs";
import { click, setStatusOnline } from "../support/user-actions.mjs";
import { setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const GUIDE = await readFile(new URL("../../../services/docs/api/mcp.md", import.meta.url), "utf8");
const fixture = setUpWorkspaceFixture("queues: [{ name: general, offer_timeout: 5m }]");
const call = (method, request) => fixture.frontdesk.callAs("supervisor", method, request);

const createKey = (bot, ...scopes) => call("CreateApiKey", { bot, scopes: scopes.map((one) => `API_KEY_SCOPE_${one}`) });

async function createConversation(text) {
  const request = { kind: "FIRST_MESSAGE_KIND_FORM", customer: { email: "ada@mail.example" }, text };
  return (await call("CreateConversation", request)).conversationId;
}

async function connectClient(t, { apiKey }, mode = "legacy") {
  const client = new Client({ name: "test", version: "1" }, { versionNegotiation: { mode } });
  const requestInit = { headers: { Authorization: `Bearer ${apiKey}` } };
  await client.connect(new StreamableHTTPClientTransport(new URL("/v1/mcp", fixture.frontdesk.listen), { requestInit }));
  t.after(() => client.close());
  return client;
}

async function callTool(client, name, values, { fails = false } = {}) {
  const { isError, content } = await client.callTool({ name, arguments: values });
  assert.equal(isError, fails, `${name}: ${content[0].text}`);
  return JSON.parse(content[0].text);
}

async function expectDenied(client, name, values) {
  assert.equal((await callTool(client, name, values, { fails: true })).code, "ERROR_CODE_PERMISSION_DENIED");
}

async function readAuditLog(name) {
  const { entries } = await call("ListAuditEntries", {});
  return entries.filter(({ actor }) => actor.name === name).map(({ action, subject }) => `${action} ${subject}`).sort();
}

test("a read-only key finds a conversation, cannot change it, and is audited as in the API", async (t) => {
  const conversationId = await createConversation("My lampshade is torn.");
  const client = await connectClient(t, await createKey("Reader", "CONVERSATIONS_READ"));
  const search = { text: "lampshade" };
  await expectEventually(async () => JSON.stringify(await call("SearchConversations", search)).includes(conversationId), true);

  const found = await callTool(client, "search_conversations", search);
  const { events } = await callTool(client, "get_conversation", { conversation_id: conversationId });

  assert.ok(JSON.stringify(found).includes(conversationId));
  assert.ok(events.some(({ event }) => event.message?.text === "My lampshade is torn."));
  const overHttp = { baseUrl: fixture.frontdesk.listen, token: (await createKey("Script", "CONVERSATIONS_READ")).apiKey };
  await callApi(overHttp, "SearchConversations", search);
  await callApi(overHttp, "GetConversation", { conversationId });
  assert.deepEqual(await readAuditLog("Reader"), await readAuditLog("Script"));
  assert.ok((await readAuditLog("Reader")).includes(`read_conversation ${conversationId}`));

  assert.ok((await client.listTools()).tools.every(({ annotations }) => annotations.readOnlyHint));
  for (const name of ["add_note", "draft_reply", "send_reply"]) {
    await expectDenied(client, name, { conversation_id: conversationId, text: "Forbidden" });
  }
  assert.doesNotMatch(JSON.stringify(await call("ListEvents", { conversationId })), /Forbidden/);
  assert.ok((await readAuditLog("Reader")).includes("denied_call CreateNote"));
});

test("a key for notes cannot reply, but an agent sends its draft", async (t) => {
  const { page } = fixture.agent;
  await setStatusOnline(fixture.agent);
  await fixture.startAcceptedChat(t, "Maria", "Where is my parcel?");
  const [conversationId] = /[0-9a-f-]{36}/.exec(page.url());
  const client = await connectClient(t, await createKey("Writer", "NOTES"));
  const draft = { conversation_id: conversationId, text: "It arrives on **Monday**.", request_id: "first" };
  const readAudiences = async () => {
    const { events } = await call("ListEvents", { conversationId });
    return events.filter(({ note, message }) => (note ?? message)?.text === draft.text).map(({ audience }) => audience);
  };

  await callTool(client, "add_note", { conversation_id: conversationId, text: "The carrier is late." });
  await callTool(client, "draft_reply", draft);
  await callTool(client, "draft_reply", draft);
  await expectDenied(client, "send_reply", draft);
  assert.deepEqual(await readAudiences(), ["AUDIENCE_INTERNAL"]);

  await click(page, "Use this draft");
  await expectAccessible(fixture.agent);
  await page.keyboard.press("Enter");
  await expectEventually(readAudiences, ["AUDIENCE_INTERNAL", "AUDIENCE_PUBLIC"]);
});

test("every tool works with its required arguments, in the old and the new protocol", async (t) => {
  const key = await createKey("All", "CONVERSATIONS_WRITE", "ARTICLES_READ", "CUSTOMERS_READ", "REPORTS");
  const article = { texts: [{ language: "en", title: "Refunds", body: "A refund takes 5 days." }] };
  const samples = {
    conversation_id: await createConversation("Where is my refund?"),
    article_id: (await call("CreateArticle", { article })).articleId,
    customer_id: (await call("CreateCustomer", { name: "Bob" })).customerId,
    from: new Date(Date.now() - 86_400_000).toISOString(),
    query: "refund",
    text: "It takes 5 days.",
  };

  for (const mode of ["legacy", { pin: "2026-07-28" }]) {
    const client = await connectClient(t, key, mode);
    const { tools } = await client.listTools();

    assert.equal(new Set(tools.map(({ name }) => name)).size, 15);
    // A model can follow neither kind of reference.
    assert.doesNotMatch(JSON.stringify(tools), /\$ref|As in [A-Z]/);
    for (const { name, inputSchema } of tools) {
      assert.ok(GUIDE.includes(`\`${name}\``), `the guide lacks ${name}`);
      await callTool(client, name, Object.fromEntries(inputSchema.required.map((one) => [one, samples[one]])));
    }
  }
});

test("a wrong call names its mistake", async (t) => {
  const client = await connectClient(t, await createKey("Clumsy", "CONVERSATIONS_READ"));

  for (const [name, values, problem] of [
    ["get_conversation", {}, /is missing/],
    ["list_conversations", { include_messages: true }, /not an argument/],
    ["list_conversations", { state: "sleepy" }, /state/],
    ["search_conversations", { text: "x".repeat(40_000) }, /too long/],
  ]) {
    assert.match((await callTool(client, name, values, { fails: true })).message, problem);
  }
  await assert.rejects(callTool(client, "RemoveConversation", {}), /no tool has this name/);
  await assert.rejects(callTool(client, "search_conversations", { text: "x".repeat(140_000) }), /too large/);
});

test("a wrong header gets an error in JSON, like any other call of the API", async () => {
  const { apiKey } = await createKey("Handmade", "CONVERSATIONS_READ");
  const right = {
    Authorization: `Bearer ${apiKey}`,
    Accept: "application/json, text/event-stream",
    "Content-Type": "application/json",
  };
  const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method: "ping" });

  for (const [name, status] of Object.entries({ Accept: 406, "Content-Type": 415, "MCP-Protocol-Version": 400 })) {
    const headers = { ...right, [name]: "wrong" };
    const response = await fetch(new URL("/v1/mcp", fixture.frontdesk.listen), { method: "POST", headers, body });

    assert.equal(response.status, status);
    assert.equal((await response.json()).code, "ERROR_CODE_INVALID_ARGUMENT");
  }
});

test("the guide's commands work as printed", async () => {
  const blocks = [...GUIDE.matchAll(/```sh\n(.*?)```/gs)].map(([, commands]) => commands);
  const script = blocks.join("\n").replace("http://127.0.0.1:8080", fixture.frontdesk.listen);
  const env = {
    PATH: `${path.dirname(process.env.FRONTDESK_BIN)}:${process.env.PATH}`,
    FRONTDESK_PASSWORD: fixture.frontdesk.loginOf("supervisor").password,
  };

  const { stdout } = await promisify(execFile)("sh", ["-ec", script], { env });

  const names = JSON.parse(stdout).result.tools.map(({ name }) => name);
  assert.deepEqual([names.length, names.includes("add_note")], [12, false]);
});

test("a client outlasts a restart of the server, but not its key", async (t) => {
  const created = await createKey("Steady", "ARTICLES_READ");
  const client = await connectClient(t, created);

  await fixture.agent.page.goto("about:blank");
  await fixture.frontdesk.killAndRestart();
  await callTool(client, "list_articles", {});

  await call("RevokeApiKey", { keyId: created.key.id });
  await assert.rejects(client.listTools(), /UNAUTHENTICATED/);
});
