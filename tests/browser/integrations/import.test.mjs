// An administrator moves in from each of the four desks, on a server that is killed halfway.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { after, before, test } from "node:test";
import { callApi } from "@frontdesk/client/api";
import { expectEventually, expectGoodPage, launchBrowser, openPage, retryUntilPassing } from "../support/browser.mjs";
import { startFrontdesk } from "../support/frontdesk.mjs";
import { FIRST_NUMBER, RECEIPT_FILE } from "../support/import-sources/history.mjs";
import { startImportSource } from "../support/import-sources/index.mjs";
import { click, signIn } from "../support/user-actions.mjs";

/** The forms of all four are tested in start-dialog.test.tsx. */
const DESKS = ["Zendesk", "Intercom", "Help Scout", "Chatwoot"];
const HISTORY = { conversations: 6, pageSize: 2, filesEvery: 3 };
/** A conversation on the second of three pages. */
const HALFWAY = `/${FIRST_NUMBER + 2}`;

let browser;
/** Each has its own server, because all four have the same customers. */
const moves = {};

before(async () => {
  browser = await launchBrowser();
  for (const name of DESKS) {
    const frontdesk = await startFrontdesk();
    const old = await startImportSource(name.toLowerCase().replace(" ", ""), HISTORY);
    const { token } = await callApi({ baseUrl: frontdesk.listen }, "SignIn", frontdesk.loginOf("supervisor"));
    const call = (method, request = {}) => callApi({ baseUrl: frontdesk.listen, token }, method, request);
    moves[name] = { frontdesk, old, token, call };
  }
});

after(async () => {
  await browser?.close();
  await Promise.all(Object.values(moves).flatMap(({ frontdesk, old }) => [frontdesk.stop(), old.close()]));
});

async function openImportPage({ frontdesk }) {
  const sam = await openPage(browser);
  await signIn(sam, frontdesk, "supervisor", "#/settings/import");
  return sam;
}

async function showPreview({ page }, { old }) {
  await page.getByLabel("Client identifier").fill(old.login.user);
  await page.getByLabel("Client secret").fill(old.login.token);
  await click(page, "Show preview");
  await page.getByLabel("Kim Keller").waitFor();
}

const readJob = async ({ call }) => (await call("ListImports")).imports[0];
const listConversations = async ({ call }) => (await call("ListConversations")).conversations ?? [];
const waitUntilFinished = (move) => expectEventually(async () => (await readJob(move)).state, "IMPORT_JOB_STATE_FINISHED");

async function hashAttachment({ frontdesk, token }, id) {
  const response = await fetch(`${frontdesk.listen}/v1/attachments/${id}`, { headers: { authorization: `Bearer ${token}` } });
  return createHash("sha256").update(Buffer.from(await response.arrayBuffer())).digest("hex");
}

async function readMessages(move, { conversationId }) {
  const { events } = await move.call("GetConversation", { conversationId });
  const messages = [];
  for (const { event } of events) {
    const { text, attachments = [] } = event.message ?? event.note ?? {};
    if (text === undefined) continue;
    const files = await Promise.all(attachments.map(({ id }) => hashAttachment(move, id)));
    // A further line names an inline picture.
    messages.push({ text: text.split("\n")[0], note: event.audience === "AUDIENCE_INTERNAL", files });
  }
  return messages;
}

async function expectHistory(move, conversations) {
  const describe = ({ text, note, files }) => ({ text, note, files: files.map((file) => file.sha256) });
  await expectEventually(async () => (await listConversations(move)).length, conversations.length);

  const stored = [];
  for (const conversation of await listConversations(move)) stored.push(await readMessages(move, conversation));
  stored.sort((a, b) => a[0].text.localeCompare(b[0].text));
  assert.deepEqual(stored, conversations.map(({ messages }) => messages.map(describe)));

  const { customers } = await move.call("ListCustomers");
  const names = new Set(conversations.map(({ customer }) => customer.name));
  assert.deepEqual(customers.map(({ name }) => name).sort(), [...names].sort());
  assert.deepEqual(move.old.violations, []);
}

function stallHalfway({ old }) {
  old.beforeRequest = (url) => url.pathname.includes(HALFWAY) && new Promise(() => {});
}

async function expectPartlyImported(move) {
  await retryUntilPassing(async () => assert.notEqual((await listConversations(move)).length, 0));
  assert.equal((await readJob(move)).state, "IMPORT_JOB_STATE_RUNNING");
}

async function killAndResume({ old, frontdesk }) {
  old.beforeRequest = undefined;
  await frontdesk.killAndRestart();
}

// All four start first, because a restarted server waits some seconds before it takes a job over.
test("Zendesk: the import starts in the browser, and its server is killed halfway", async () => {
  const move = moves.Zendesk;
  const sam = await openImportPage(move);
  await click(sam, "Zendesk");
  await sam.page.getByLabel("Address", { exact: true }).fill(move.old.login.url);
  await showPreview(sam, move);
  await sam.page.getByLabel("Kim Keller").selectOption(move.frontdesk.loginOf("agent").email);
  stallHalfway(move);

  await click(sam, "Start import");

  await sam.page.getByText("The import is running").waitFor();
  await expectPartlyImported(move);
  assert.deepEqual(sam.problems, []);
  await sam.context.close();
  await killAndResume(move);
});

for (const name of DESKS.slice(1)) {
  test(`${name}: the import starts through the API, and its server is killed halfway`, async () => {
    const move = moves[name];
    const login = { ...move.old.login, source: `IMPORT_SOURCE_${name.toUpperCase().replace(" ", "_")}` };
    const { agents, inboxes } = await move.call("PreviewImport", { login });
    agents.find((agent) => agent.name === "Kim Keller").target = move.frontdesk.loginOf("agent").email;
    stallHalfway(move);

    await move.call("StartImport", { login, agents, inboxes });

    await expectPartlyImported(move);
    await killAndResume(move);
  });
}

for (const name of DESKS) {
  test(`${name}: all messages and files arrive once, and notes stay private`, async () => {
    const move = moves[name];
    await waitUntilFinished(move);

    await expectHistory(move, move.old.listConversations());
    const counts = (await readJob(move)).counts.map(({ kind, imported }) => [kind, imported]);
    const expected = { companies: 1, customers: 2, conversations: 6, canned_replies: 1, articles: 2 };
    assert.deepEqual(Object.fromEntries(counts), expected);
  });

  test(`${name}: a second run with ctl adds nothing, not even an erased customer`, async () => {
    const move = moves[name];
    const { frontdesk, old, call } = move;
    const [erased] = (await call("ListCustomers", { query: old.history.customerAt(0).email })).customers;
    await call("EraseCustomer", { customerId: erased.customerId });
    const args = [name.toLowerCase().replace(" ", "-"), old.login.url, "--user", old.login.user];
    for (const [option, token] of [["token-file", old.login.token], ["docs-token-file", old.login.docsToken]]) {
      await writeFile(`${frontdesk.data}/${option}`, `${token}\n`);
      args.push(`--${option}`, `${frontdesk.data}/${option}`);
    }

    const job = JSON.parse(await frontdesk.ctl("-o", "json", "imports", "start", ...args));

    assert.deepEqual(job.counts.filter((count) => count.imported || count.updated || count.rejected), []);
    await expectHistory(move, old.listConversations().filter(({ customer }) => customer.name !== erased.name));
  });
}

test("a replaced secret pauses a run, its report is downloaded, and the import is taken back", async () => {
  const move = moves.Zendesk;
  const sam = await openImportPage(move);
  await click(sam, "Run again");
  await showPreview(sam, move);
  assert.equal(await sam.page.getByLabel("Kim Keller").inputValue(), move.frontdesk.loginOf("agent").email);
  await expectGoodPage(sam, "import-preview");

  move.old.login.token = "renewed";
  move.old.beforeRequest = (url, response) => url.pathname.includes("macros") && response.writeHead(404).end();
  await click(sam, "Start import");
  await click(sam, "Continue");
  await sam.page.getByLabel("Client secret").fill("renewed");
  await click(sam.page.getByRole("dialog"), "Continue");
  await sam.page.getByText("The import is finished").waitFor();
  await expectGoodPage(sam, "import-finished");

  const [report] = await Promise.all([sam.page.waitForEvent("download"), click(sam, "Download report")]);
  assert.match(await readFile(await report.path(), "utf8"), /^Canned replies,.*404/m);

  const [{ conversationId }] = await listConversations(move);
  await sam.page.goto(`${move.frontdesk.workspace}#/inbox/any/${conversationId}`);
  await sam.page.locator(".properties", { hasText: /Old number\s*7000\d/ }).waitFor();
  await sam.page.goBack();
  await sam.page.setViewportSize({ width: 390, height: 800 });
  assert.equal(await sam.page.locator(".import-counts .table").evaluate((box) => box.scrollWidth - box.clientWidth), 0);

  await click(sam, "Take back");
  await click(sam.page.getByRole("dialog"), "Take back");
  await sam.page.getByText("was taken back. Conversations removed: 3.").waitFor();
  await expectEventually(() => listConversations(move), []);
});

/** The tokens expire once among the messages, and once just before a file. */
function expireTokensTwice({ old }) {
  const moments = new Set([new RegExp(`${FIRST_NUMBER + HISTORY.conversations}/`), new RegExp(`/${RECEIPT_FILE.id}/`)]);
  old.beforeRequest = (url) => {
    for (const moment of moments) if (moment.test(url.pathname) && moments.delete(moment)) old.expireTokens();
  };
}

for (const name of DESKS) {
  test(`${name}: only a person's reply answers, a sign-in page is no file, and tokens are renewed`, async () => {
    const move = moves[name];
    const { old, call } = move;
    old.history.addHardCases();
    expireTokensTwice(move);

    const { importId } = await call("StartImport", { login: old.login });

    await waitUntilFinished(move);
    const readHardCases = async () => {
      const found = {};
      for (const conversation of await listConversations(move)) {
        const [{ text, files }] = await readMessages(move, conversation);
        if (!text.startsWith("Question")) found[text] = { isWaiting: conversation.turn === "TURN_TEAM", files };
      }
      return found;
    };
    await expectEventually(readHardCases, {
      bot: { isWaiting: true, files: [RECEIPT_FILE.sha256] },
      failed: { isWaiting: true, files: [] },
      "former agent": { isWaiting: false, files: [] },
    });
    const { lines } = await call("GetImportReport", { importId });
    assert.equal(lines.filter(({ problem }) => problem.startsWith("files: one was left out")).length, 1);
    const { records } = await call("ExportRecords", { kind: "RECORD_KIND_CANNED_REPLIES" });
    assert.equal(records.find(({ cannedReply }) => cannedReply.name === "Thanks").cannedReply.text, "Thanks, {first_name}! {agent_name}");
    assert.deepEqual(old.violations, []);
  });
}

test("Help Scout: the articles of a closed Docs site are for the staff only", async () => {
  const move = moves["Help Scout"];
  const cases = [
    [{ "/v1/sites/81/restrictions": { enabled: true } }, []],
    [{}, ["Return a cup"]],
    [{ "/v1/sites/81": { site: { hasPublicSite: false } } }, []],
  ];
  for (const [answers, expected] of cases) {
    move.old.beforeRequest = ({ pathname }, response) => answers[pathname] && response.end(JSON.stringify(answers[pathname]));

    await move.call("StartImport", { login: move.old.login });
    await waitUntilFinished(move);

    const { articles } = await move.call("ListArticles");
    assert.deepEqual(articles.filter((one) => !one.staffOnly).map((one) => one.texts[0].title), expected);
  }
});
