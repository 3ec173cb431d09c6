// Editing the settings: two people at once, mistakes, unsaved changes, History and keys.

import assert from "node:assert/strict";
import { test } from "node:test";
import { callApi } from "@frontdesk/client/api";
import {
  addFromMenu,
  clickSave,
  openAdminPage,
  openQueueSettings,
  saveBar,
  saveDraft,
  signInToAdmin,
} from "../support/admin.mjs";
import { expectEventually, expectGoodPage, openPage } from "../support/browser.mjs";
import { browser, frontdesk, setUpFixture } from "../support/fixture.mjs";
import { click, openFeature, signIn } from "../support/user-actions.mjs";

const DOCUMENT = `
title: Bakery
file_extensions: [pdf]
queues:
  - { name: general, max_per_agent: 2 }
  - { name: sales }
agents:
  - { email: agent@demo.example, name: Alex, role: administrator, skills: { tax: 4 } }
`;

let sam;
let alex;

setUpFixture(async (openUsers) => {
  [sam, alex] = await openUsers(2);
  await frontdesk.apply(DOCUMENT);
  await signInToAdmin(sam, frontdesk);
  await signIn(alex, frontdesk, "agent", "#/settings");
});

const expectValue = (field, value) =>
  expectEventually(() => field.inputValue(), value);

const fieldOf = ({ page }, label) => page.getByLabel(label, { exact: true });

test("two people change one queue at once, and both changes stay", async () => {
  for (const user of [sam, alex]) await openQueueSettings(user, "general");
  await fieldOf(sam, "Longest wait").fill("10");
  await fieldOf(alex, "Most visitors waiting").fill("7");
  const notice = sam.page.getByText("Alex has just changed the settings.").waitFor();
  await saveDraft(alex);
  await notice;
  await expectValue(fieldOf(sam, "Most visitors waiting"), "7");
  await saveDraft(sam);
  await expectValue(fieldOf(alex, "Longest wait"), "10");
  const document = await frontdesk.ctl("config", "get");
  for (const part of ["max_wait: 10m", "max_waiting: 7", "max_per_agent: 2", "pdf"])
    assert.ok(document.includes(part), `${part} in ${document}`);
});

test("of two changes of one field, the later person chooses", async () => {
  await fieldOf(sam, "Longest wait").fill("20");
  await fieldOf(alex, "Longest wait").fill("30");
  await saveDraft(alex);
  await saveBar(sam).getByText("Alex has changed something that you are changing too.").waitFor();
  await saveBar(sam).getByRole("button", { name: "Compare" }).click();
  const choice = sam.page.getByRole("group", { name: "Queues › general › Longest wait" });
  await choice.getByRole("radio", { name: "Saved by Alex 30 minutes" }).waitFor();
  await choice.getByRole("radio", { name: "Your change 20 minutes" }).check();
  await expectGoodPage(sam, "editing-conflict");
  await sam.page.getByRole("button", { name: "Keep my choice" }).click();
  await saveDraft(sam);
  await expectValue(fieldOf(alex, "Longest wait"), "20");
});

test("a mistake stands at its field, and nothing is saved", async () => {
  const before = await frontdesk.ctl("config", "get");
  await fieldOf(sam, "Longest wait: unit").selectOption("days");
  await openAdminPage(sam, "General");
  await fieldOf(sam, "Name").fill("Pastry shop");
  await clickSave(sam);
  await saveBar(sam).getByRole("link", { name: "Queues › general › Longest wait" }).click();
  const field = sam.page.getByLabel("Longest wait", { exact: true });
  await field.and(sam.page.locator(":focus")).waitFor();
  const notes = sam.page.locator(`[id="${await field.getAttribute("aria-describedby")}"]`);
  assert.equal(await field.getAttribute("aria-invalid"), "true");
  assert.match(await notes.innerText(), /between 30 seconds and 7 days/);
  await expectGoodPage(sam, "editing-mistake");
  assert.equal(await frontdesk.ctl("config", "get"), before);
  await field.fill("2");
});

test("unsaved changes outlast a visit to the inbox, a reload and the end of the session", async () => {
  await openFeature(sam, "Inbox");
  await sam.page.locator(".rail [aria-description='2 unsaved changes']").click();
  await expectValue(fieldOf(sam, "Longest wait"), "2");
  await Promise.all([sam.page.waitForEvent("dialog").then((warning) => warning.accept()), sam.page.reload()]);
  await expectValue(fieldOf(sam, "Longest wait"), "2");
  const { email } = frontdesk.loginOf("supervisor");
  await frontdesk.ctl("agents", "sign-out", email);
  await sam.page.locator("[name=password]").waitFor();
  await signInToAdmin(sam, frontdesk);
  await saveBar(sam).getByText("2 unsaved changes").waitFor();
  await saveDraft(sam);
  await expectValue(fieldOf(alex, "Longest wait"), "2");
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
  await expectGoodPage(alex, "editing-restore");
  await dialog.getByRole("button", { name: "Restore" }).click();
  await newest.getByText("Alex", { exact: true }).waitFor();
  await openQueueSettings(sam, "general");
  await expectValue(fieldOf(sam, "Longest wait"), "20");
});

test("a new queue with skills, its route, consent and retention are set up in forms", async () => {
  await openAdminPage(sam, "Queues");
  await sam.page.getByRole("button", { name: "Add a queue" }).click();
  await sam.page.getByRole("dialog").getByLabel("Name").fill("Große Torten");
  await sam.page.keyboard.press("Enter");
  await sam.page.getByText("Advanced", { exact: true }).click();
  await fieldOf(sam, "Assign in turn, up to").fill("5");
  await click(sam, "Require skills");
  await fieldOf(sam, "Agents need these skills").pressSequentially("tax\n");
  await click(sam, "Add a later step");
  await openAdminPage(sam, "Routing");
  await click(sam, "Add route");
  await fieldOf(sam, "Name").selectText();
  await sam.page.keyboard.type("Gold/VIP");
  await addFromMenu(sam, "Add condition", "Details of the customer");
  await fieldOf(sam, "Details of the customer").pressSequentially("plan\n");
  await fieldOf(sam, "Values of plan").pressSequentially("gold\n");
  await sam.page.keyboard.press("Control+k");
  await sam.page.getByRole("dialog").getByRole("combobox").fill("erase resolved");
  await sam.page.getByRole("option", { name: "Security and privacy › Erase resolved" }).click();
  await sam.page.locator("[data-setting='retention.resolved']:focus").fill("90");
  await sam.page.getByText("You cannot undo this.").waitFor();
  await fieldOf(sam, "Visitors must agree before they write").check();
  await saveDraft(sam);
  const { queues, routes, retention, consent } = JSON.parse(await frontdesk.ctl("config", "get", "--output", "json"));
  const { name, ...queue } = queues.at(-1);
  assert.deepEqual(queue, {
    title: "Große Torten",
    round_robin_limit: 5,
    skills: [{ require: { tax: 3 } }, { after: "1m" }],
  });
  assert.deepEqual(routes, [{ name: "Gold/VIP", queue: name, when: { attributes: { plan: ["gold"] } } }]);
  assert.deepEqual([retention, Object.keys(consent.text)], [{ resolved: "90days" }, ["en"]]);
});

test("a German page on a telephone gives the reason in German", async () => {
  const user = await openPage(browser, { locale: "de-DE", viewport: { width: 390, height: 800 } });
  await signIn(user, frontdesk, "supervisor", "#/settings");
  await click(user, "Einstellungen");
  await user.page.getByRole("dialog").getByRole("link", { name: "Datenschutz" }).click();
  await fieldOf(user, "Dateien löschen nach").fill("100");
  await click(user, "Speichern");
  await user.page.getByRole("alert").getByText("Dateien können nicht länger aufbewahrt werden").waitFor();
});

test("a new API key works until it is revoked", async () => {
  const { page } = alex;
  const dialog = page.getByRole("dialog");
  await openAdminPage(alex, "API keys");
  await page.getByRole("button", { name: "Create a key" }).click();
  await dialog.getByLabel("Name of the integration").fill("Order bot");
  assert.equal(await dialog.getByRole("checkbox", { checked: true }).count(), 0);
  await dialog.getByLabel("Read conversations as a bot").check();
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
  await openAdminPage(alex, "Installation");
  await page.getByRole("button", { name: "Create a secret" }).click();
  await dialog.getByRole("button", { name: "Create" }).click();
  assert.ok((await dialog.getByLabel("Identity secret").inputValue()).length >= 32);
  await dialog.getByRole("button", { name: "Done" }).click();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await dialog.getByRole("button", { name: "Remove" }).click();
  await page.getByText("Valid until you remove it").waitFor({ state: "detached" });
});

test("a shorter retention says what it erases, and is saved only after a confirmation", async () => {
  await frontdesk.callAs("supervisor", "CreateCustomer", { name: "Ada" });
  await openAdminPage(sam, "Security and privacy");
  await sam.page.locator("[data-setting='retention.resolved']").fill("30");
  await clickSave(sam);
  const dialog = sam.page.getByRole("dialog", { name: "Delete for good?" });
  await dialog.getByText("Resolved conversations: 0").waitFor();
  await expectGoodPage(sam, "editing-retention");
  assert.match(await frontdesk.ctl("config", "get"), /resolved: 90days/);
  await dialog.getByRole("button", { name: "Save and delete" }).click();
  await saveBar(sam).waitFor({ state: "detached" });
  assert.match(await frontdesk.ctl("config", "get"), /resolved: 30days/);
});

test("restoring a version leaves a leaver disabled, and says so", async () => {
  const document = "agents: [{ email: kim@demo.example, name: Kim }]";
  const { version } = await frontdesk.callAs("supervisor", "ApplyConfiguration", { document });
  const later = "title: Later\nagents: [{ email: kim@demo.example, name: Kim, disabled: true }]";
  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document: later });
  await openAdminPage(sam, "History");
  await sam.page.getByText(`Version ${version + 1} ·`).waitFor();
  const entry = sam.page.locator(".disclosure-list > li", { hasText: `Version ${version} ·` });
  await entry.locator("> details").evaluate((details) => details.setAttribute("open", ""));
  await entry.getByRole("button", { name: "Restore this version" }).click();
  const dialog = sam.page.getByRole("dialog");
  await dialog.getByText(/stay as they are.*Kim/).waitFor();
  await expectGoodPage(sam, "editing-restore-leaver");
  await dialog.getByRole("button", { name: "Restore" }).click();
  await sam.page.getByText(`Version ${version} is restored.`).waitFor();
  const { title, agents } = JSON.parse(await frontdesk.ctl("config", "get", "--output", "json"));
  assert.notEqual(title, "Later");
  assert.equal(agents.find(({ name }) => name === "Kim").disabled, true);
});

test("holidays come from a calendar file, after a preview", async () => {
  const year = new Date().getFullYear() + 1;
  const event = (title, lines) => `BEGIN:VEVENT\r\nSUMMARY:${title}\r\n${lines.join("\r\n")}\r\nEND:VEVENT\r\n`;
  const events = [
    event("Christmas", [`DTSTART;VALUE=DATE:${year}1225`, `DTEND;VALUE=DATE:${year}1227`]),
    event("Carnival", [`DTSTART;VALUE=DATE:${year}0215`]),
    event("Party", [`DTSTART:${year}1217T150000Z`, `DTEND:${year}1217T180000Z`]),
  ];
  const buffer = Buffer.from(`BEGIN:VCALENDAR\r\n${events.join("")}END:VCALENDAR\r\n`);
  await openAdminPage(sam, "Opening hours");
  await click(sam, "Set opening hours");
  await sam.page.locator("input[type=file]").setInputFiles({ name: "days.ics", mimeType: "text/calendar", buffer });
  const dialog = sam.page.getByRole("dialog");
  await dialog.getByLabel("Carnival").uncheck();
  await dialog.getByText("Dates: 2 new, 0 changed, 0 unchanged. Rejected events: 1.").waitFor();
  await dialog.getByText("Party covers only a part of a day.").waitFor();
  await expectGoodPage(sam, "editing-holidays");
  await dialog.getByRole("button", { name: "Add holidays" }).click();
  await saveDraft(sam);
  const { calendars } = JSON.parse(await frontdesk.ctl("config", "get", "--output", "json"));
  assert.deepEqual(calendars[0].holidays, { [`${year}-12-25`]: [], [`${year}-12-26`]: [] });
});

test("a condition that is left empty is not saved as no condition", async () => {
  await openAdminPage(sam, "Routing");
  await sam.page.getByRole("link", { name: "Gold/VIP" }).click();
  await addFromMenu(sam, "Add condition", "Company");
  await clickSave(sam);
  await saveBar(sam).getByText("Nothing was saved.").waitFor();
  await expectGoodPage(sam, "editing-empty-condition");
  await click(sam, "Discard");
});
