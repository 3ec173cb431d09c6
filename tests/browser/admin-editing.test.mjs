// Editing the settings: two people at once, mistakes, unsaved changes, History and keys.

import assert from "node:assert/strict";
import { test } from "node:test";
import { callApi } from "@frontdesk/client/api";
import {
  clickSave,
  openAdminPage,
  openEntry,
  saveBar,
  saveDraft,
  signInToAdmin,
} from "./support/admin.mjs";
import { expectAccessible, expectEventually, saveScreenshot } from "./support/browser.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";
import { signInOnPage } from "./support/user-actions.mjs";

/** The pages have no field for `file_extensions` and `max_per_agent`. */
const DOCUMENT = `
title: Bakery
file_extensions: [pdf]
queues:
  - { name: general, max_per_agent: 2 }
  - { name: sales }
agents:
  - { email: agent@demo.example, name: Alex, role: administrator }
`;

let sam;
let alex;

setUpFixture(async (openUsers) => {
  [sam, alex] = await openUsers(2, { reducedMotion: "reduce" });
  await signInToAdmin(sam, frontdesk);
});

const expectValue = (field, value) =>
  expectEventually(() => field.inputValue(), value);

async function queueField(user, queue, label) {
  return (await openEntry(user, queue)).getByLabel(label, { exact: true });
}

const signInAlex = () => signInOnPage(alex, frontdesk, "agent", frontdesk.admin);

test("an agent reads that the settings are for administrators", async () => {
  await signInAlex();
  await alex.page.getByRole("heading", { name: "Only administrators can change" }).waitFor();
  await alex.page.getByRole("button", { name: "Sign out" }).click();
  assert.deepEqual(alex.problems, []);
});

test("two people change one queue at once, and both changes stay", async () => {
  await frontdesk.apply(DOCUMENT);
  await signInAlex();
  for (const user of [sam, alex]) await openAdminPage(user, "Queues and hours");
  await (await queueField(sam, "general", "Longest wait")).fill("10");
  await (await queueField(alex, "general", "Most visitors waiting")).fill("7");
  const notice = sam.page.getByText("Alex has just changed the settings.").waitFor();
  await saveDraft(alex);
  await notice;
  await expectValue(await queueField(sam, "general", "Most visitors waiting"), "7");
  await saveDraft(sam);
  await expectValue(await queueField(alex, "general", "Longest wait"), "10");
  const document = await frontdesk.ctl("config", "get");
  for (const part of ["max_wait: 10m", "max_waiting: 7", "max_per_agent: 2", "pdf"])
    assert.ok(document.includes(part), `${part} in ${document}`);
});

test("of two changes of one field, the later person chooses", async () => {
  await (await queueField(sam, "general", "Longest wait")).fill("20");
  await (await queueField(alex, "general", "Longest wait")).fill("30");
  await saveDraft(alex);
  await saveBar(sam).getByText("Alex has changed something that you are changing too.").waitFor();
  await saveBar(sam).getByRole("button", { name: "Compare" }).click();
  const choice = sam.page.getByRole("group", { name: "Queues › general › Longest wait" });
  await choice.getByRole("radio", { name: "Saved by Alex 30 minutes" }).waitFor();
  await choice.getByRole("radio", { name: "Your change 20 minutes" }).check();
  await expectAccessible(sam);
  await saveScreenshot(sam.page, "editing-conflict");
  await sam.page.getByRole("button", { name: "Keep my choice" }).click();
  await saveDraft(sam);
  await expectValue(await queueField(alex, "general", "Longest wait"), "20");
});

test("a mistake stands at its field, and nothing is saved", async () => {
  const before = await frontdesk.ctl("config", "get");
  await (await queueField(sam, "general", "Longest wait: unit")).selectOption("days");
  await openAdminPage(sam, "Sites");
  await sam.page.getByLabel("Name of your shop").fill("Pastry shop");
  await clickSave(sam);
  await saveBar(sam).getByRole("link", { name: "Queues › general › Longest wait" }).click();
  const field = sam.page.getByLabel("Longest wait", { exact: true });
  await field.and(sam.page.locator(":focus")).waitFor();
  const notes = sam.page.locator(`[id="${await field.getAttribute("aria-describedby")}"]`);
  assert.equal(await field.getAttribute("aria-invalid"), "true");
  assert.match(await notes.innerText(), /between 30 seconds and 7 days/);
  await expectAccessible(sam);
  await saveScreenshot(sam.page, "editing-mistake");
  assert.equal(await frontdesk.ctl("config", "get"), before);
  await field.fill("2");
});

test("unsaved changes cause a warning, and outlast the end of the session", async () => {
  const warning = sam.page.waitForEvent("dialog").then(async (dialog) => {
    await dialog.dismiss();
    return dialog.type();
  });
  await sam.page.getByRole("link", { name: "Console" }).click({ noWaitAfter: true });
  assert.equal(await warning, "beforeunload");
  const { email } = frontdesk.loginOf("supervisor");
  await frontdesk.ctl("agents", "sign-out", email);
  await sam.page.getByText("Your session has ended.").waitFor();
  await signInToAdmin(sam, frontdesk);
  await saveBar(sam).getByText("2 unsaved changes").waitFor();
  await saveDraft(sam);
  await alex.page.getByRole("navigation").getByText("Pastry shop").waitFor();
});

test("History names the change, and restores the version before it", async () => {
  const { page } = alex;
  await openAdminPage(alex, "History");
  const [newest, previous] = [0, 1].map((index) =>
    page.locator(".disclosure-list > li").nth(index),
  );
  await newest.getByText("Sam", { exact: true }).waitFor();
  await newest
    .getByRole("listitem")
    .filter({ hasText: /Bakery.*Pastry shop/ })
    .waitFor();
  await previous.locator("summary").click();
  await previous.getByRole("button", { name: "Restore this version" }).click();
  const dialog = page.getByRole("dialog");
  await dialog
    .getByRole("listitem")
    .filter({ hasText: /Longest wait.*2 days.*20 minutes/ })
    .waitFor();
  await expectAccessible(alex);
  await saveScreenshot(page, "editing-restore");
  await dialog.getByRole("button", { name: "Restore" }).click();
  await newest.getByText("Alex", { exact: true }).waitFor();
  await sam.page.getByRole("navigation").getByText("Bakery").waitFor();
  await openAdminPage(sam, "Queues and hours");
  await expectValue(await queueField(sam, "general", "Longest wait"), "20");
});

test("a new queue keeps the name that it was given", async () => {
  await sam.page.getByRole("button", { name: "Add a queue" }).click();
  await sam.page.getByRole("dialog").getByLabel("Name").fill("Große Torten");
  await sam.page.keyboard.press("Enter");
  await saveDraft(sam);
  await openAdminPage(alex, "Queues and hours");
  await expectValue(await queueField(alex, "Große Torten", "Name"), "Große Torten");
});

test("a new API key works until it is revoked", async () => {
  const { page } = alex;
  const dialog = page.getByRole("dialog");
  await openAdminPage(alex, "Sites");
  await page.getByRole("button", { name: "Create a key" }).click();
  await dialog.getByLabel("Name of the program").fill("Order bot");
  await dialog.getByRole("button", { name: "Create" }).click();
  const apiKey = await dialog.getByLabel("API key").inputValue();
  await dialog.getByRole("button", { name: "Done" }).click();
  const access = { baseUrl: frontdesk.listen, token: apiKey };
  const callWithKey = () => callApi(access, "GetWaitingCount", {}).then(() => 200, ({ status }) => status);
  assert.equal(await callWithKey(), 200);
  await page.getByRole("button", { name: "Revoke" }).click();
  await dialog.getByRole("button", { name: "Revoke" }).click();
  await page.getByText("Order bot").first().waitFor({ state: "detached" });
  await expectEventually(() => callWithKey(), 401);
});

test("an identity secret is shown once, and can be removed", async () => {
  const { page } = alex;
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Create a secret" }).click();
  await dialog.getByRole("button", { name: "Create" }).click();
  assert.ok((await dialog.getByLabel("Identity secret").inputValue()).length >= 32);
  await dialog.getByRole("button", { name: "Done" }).click();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await dialog.getByRole("button", { name: "Remove" }).click();
  await page.getByText("Valid until you remove it").waitFor({ state: "detached" });
});
