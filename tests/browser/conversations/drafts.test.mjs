// Drafts with files in each composer, and forms whose answer is lost. All that a person has entered is
// sent or stays.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, saveScreenshot } from "../support/browser.mjs";
import { frontdesk } from "../support/fixture.mjs";
import { holdCalls, loseAnswers, rejectCalls } from "../support/held-calls.mjs";
import {
  chooseInAccountMenu,
  click,
  openFeature,
  openWidget,
  submitStartForm,
} from "../support/user-actions.mjs";
import { findComposer, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture(`
queues: [{ name: general }]
email: { sender_address: support@demo.example }
`);
const UPLOADS = "**/attachments";
const HOUR_MS = 3_600_000;

const attach = (scope, name, buffer = Buffer.from(name)) =>
  scope.locator("input[type=file]").setInputFiles({ name, mimeType: "text/plain", buffer });
const findUpload = (page, name, state) =>
  page.locator(`.upload-item[data-state=${state}]`, { hasText: name });
const findMessage = (page, pattern) => page.locator(".message-bubble", { hasText: pattern });

/** How many files the origin's databases keep. */
function countStoredFiles(page) {
  return page.evaluate(async () => {
    const finish = (request) =>
      new Promise((resolve) => request.addEventListener("success", () => resolve(request.result)));
    let count = 0;
    for (const { name } of await indexedDB.databases()) {
      const database = await finish(indexedDB.open(name));
      count += await finish(database.transaction("files").objectStore("files").count());
      database.close();
    }
    return count;
  });
}

async function openNewForm(name) {
  const { page } = fixture.agent;
  const customer = { name, email: `${name}@customer.example` };
  const request = { kind: "FIRST_MESSAGE_KIND_FORM", customer, text: `A question from ${name}` };
  const { conversationId, visitor } = await frontdesk.callAs(
    "supervisor",
    "CreateConversation",
    request,
  );
  await page.goto(`${frontdesk.workspace}#/inbox/all/${conversationId}`);
  await findMessage(page, request.text).waitFor();
  await page.locator(".composer .ProseMirror").click();
  return { page, conversationId, customerId: visitor.id };
}

/** Each opens a composer, and returns its parts. */
const COMPOSERS = {
  async "a reply"() {
    const { page } = await openNewForm("Ada");
    return { page, field: findComposer(page), send: page.locator(".send-button") };
  },
  async "a note in a resolved conversation"() {
    const { page, conversationId } = await openNewForm("Ben");
    await frontdesk.callAs("supervisor", "ResolveConversation", { conversationId });
    await page.getByRole("button", { name: "Reopen", exact: true }).waitFor();
    await findComposer(page).click();
    await page.locator(".composer-modes").getByRole("button", { name: /note/i }).click();
    return { page, field: findComposer(page), send: page.locator(".send-button") };
  },
  async "a first email"() {
    const { page } = fixture.agent;
    const dialog = page.getByRole("dialog");
    const reopen = async () => {
      await page.getByRole("button", { name: "New conversation" }).first().click();
      await dialog.getByRole("textbox", { name: "Subject" }).waitFor();
    };
    await page.getByRole("button", { name: "New conversation" }).first().click();
    await dialog.getByRole("combobox").fill("new@customer.example");
    await dialog.getByRole("option", { name: "new@customer.example" }).click();
    await dialog.getByRole("textbox", { name: "Subject" }).fill("Your offer");
    const field = dialog.locator(".ProseMirror");
    return {
      page,
      form: dialog,
      field,
      send: dialog.getByRole("button", { name: "Send" }),
      reopen,
    };
  },
  async "a visitor's message"(t) {
    const visitor = await fixture.openPage(t);
    const { page } = visitor;
    await openWidget(visitor, frontdesk.demo);
    await submitStartForm(visitor, "Cleo", "Hello");
    await findMessage(page, "Hello").waitFor();
    const field = page.getByRole("textbox", { name: "Write a message…" });
    return { page, field, send: page.locator(".composer .send-button") };
  },
};

for (const [name, openComposer] of Object.entries(COMPOSERS)) {
  test(`${name} leaves only with all its files`, async (t) => {
    const { page, form = page, field, send, reopen } = await openComposer(t);
    await field.fill("Here they are");
    await attach(form, "first.txt");
    await findUpload(page, "first.txt", "done").waitFor();

    await attach(form, "film.txt", Buffer.alloc(11 * 1024 * 1024));
    await findUpload(page, "film.txt", "failed").getByText("too large (at most 10 MB)").waitFor();
    assert.ok(await send.isDisabled());
    await click(page, "Remove film.txt");

    const accept = await rejectCalls(page, UPLOADS);
    await attach(form, "second.txt");
    await findUpload(page, "second.txt", "failed").waitFor();
    await saveScreenshot(page, `draft-${name.replace(/\W+/g, "-")}`);
    assert.ok(await send.isDisabled());
    await accept();

    const release = await holdCalls(page, UPLOADS);
    await expectEventually(() => countStoredFiles(page), 2);
    await page.reload();
    await reopen?.();
    await findUpload(page, "first.txt", "done").waitFor();
    await findUpload(page, "second.txt", "uploading").waitFor();
    await send.click();
    await send.and(page.locator("[aria-busy=true]")).waitFor();
    release();

    await findMessage(page, /Here they are.*first\.txt.*second\.txt/s).waitFor();
    await expectEventually(() => countStoredFiles(page), 0);
  });
}

test("another tab sends a file that the server has had for too long", async (t) => {
  const { page } = await openNewForm("Dan");
  const other = await fixture.agent.context.newPage();
  t.after(() => other.close());
  await other.goto(page.url());
  await findMessage(other, "A question from Dan").waitFor();
  await attach(page, "old.txt");
  await findUpload(other, "old.txt", "done").waitFor();

  await other.evaluate((ms) => Object.assign(window, { clockErrorMs: ms }), HOUR_MS);
  const upload = other.waitForRequest(UPLOADS);
  await other.locator(".send-button").click();

  await upload;
  await findMessage(page, "old.txt").waitFor();
  await page.locator(".upload-item").waitFor({ state: "detached" });
  await expectEventually(() => countStoredFiles(page), 0);
});

test("a mistyped recipient outlasts a reload, and keeps the reply from leaving", async () => {
  const { page } = await openNewForm("Eve");
  await findComposer(page).fill("With a copy");
  await click(page, "Bcc");
  const address = page.getByRole("combobox", { name: "Add to Bcc" });
  await address.fill("boss@shop");
  await page.reload();

  await page.locator(".send-button").click();
  await page.getByText("First add “boss@shop” as a recipient").waitFor();
  await address.fill("boss@shop.example");
  await page.locator(".send-button").click();

  await page.getByRole("log").getByText("Bcc: boss@shop.example").waitFor();
});

test("a form that is edited after a lost answer corrects what it has created", async () => {
  const { page } = fixture.agent;
  const dialog = page.getByRole("dialog");
  await openFeature(fixture.agent, "Customers");
  await page.getByRole("button", { name: "New customer" }).first().click();
  await dialog.getByLabel("Name").fill("Zoe Tpyo");
  await dialog.getByLabel("Email").fill("zoe@tpyo.example");
  const deliver = await loseAnswers(page, "**/v1/customers");
  await click(dialog, "Create");
  await dialog.getByRole("alert").waitFor();
  await deliver();

  await dialog.getByLabel("Name").fill("Zoe Right");
  await dialog.getByLabel("Email").fill("zoe@right.example");
  await click(dialog, "Create");

  await dialog.waitFor({ state: "detached" });
  const list = async () =>
    (await frontdesk.callAs("supervisor", "ListCustomers", { query: "Zoe" })).customers;
  const describe = ({ name, addresses }) => [name, ...addresses.map(({ address }) => address)];
  await expectEventually(
    async () => (await list()).map(describe),
    [["Zoe Right", "zoe@right.example"]],
  );
});

test("a first email that is edited after a lost answer is not sent twice without a word", async () => {
  await openFeature(fixture.agent, "Inbox");
  const { page, field, send } = await COMPOSERS["a first email"]();
  await field.fill("It costs 10");
  const deliver = await loseAnswers(page, "**/v1/conversations");
  await send.click();
  await page.getByRole("dialog").getByRole("alert").waitFor();
  await deliver();

  await field.fill("It costs 12");
  await send.click();

  await page.getByText("Your earlier attempt has arrived after all").waitFor();
  await click(page, "Cancel");
});

test("an erasure and a sign-out delete the stored files", async () => {
  const { page, conversationId, customerId } = await openNewForm("Fay");
  await attach(page, "erased.txt");
  await expectEventually(() => countStoredFiles(page), 1);
  await frontdesk.callAs("supervisor", "EraseCustomer", { customerId });
  await expectEventually(() => countStoredFiles(page), 0);
  const { token } = JSON.parse(
    await page.evaluate(() => localStorage["frontdesk:workspace:token"]),
  );
  const upload = { method: "POST", headers: { authorization: `Bearer ${token}` }, body: "late" };
  assert.equal(
    (await fetch(`${frontdesk.listen}/v1/conversations/${conversationId}/attachments`, upload))
      .status,
    409,
  );

  await openNewForm("Gus");
  await attach(page, "private.txt");
  await expectEventually(() => countStoredFiles(page), 1);
  await chooseInAccountMenu(fixture.agent, "Sign out");
  await expectEventually(() => countStoredFiles(page), 0);
  assert.doesNotMatch(
    await page.evaluate(() => JSON.stringify(localStorage)),
    /private\.txt|It costs/,
  );
});
