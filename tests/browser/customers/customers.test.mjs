// Staff edit, find, merge, import, export and erase customers, and can tell the data that the shop has
// signed from the data that a visitor has typed. The kit's menus and pickers are used by keyboard.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { callApi } from "@frontdesk/client/api";
import {
  expectEventually,
  expectGoodPage,
  expectOnlyRejection,
  findAccessibilityProblems,
  saveScreenshot,
} from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { signJwt } from "../support/samples.mjs";
import { acceptOffer, click, openFeature, setStatusOnline, signIn } from "../support/user-actions.mjs";
import { expectAccessibleAtAllSizes } from "../support/workspace-fixture.mjs";

const ADDRESS = "ada@shop.example";
let sam;
let agent;
let page;
let call;
let conversation;
let secret;

setUpFixture(async (openUsers) => {
  [sam, agent] = await openUsers(2);
  page = sam.page;
  call = await frontdesk.createCaller("supervisor");
  const form = { kind: "FIRST_MESSAGE_KIND_FORM", customer: { email: ADDRESS } };
  conversation = await call("CreateConversation", { ...form, text: "Where is my parcel?" });
  await signIn(sam, frontdesk, "supervisor", `#/inbox/all/${conversation.conversationId}`);
});

const readRecord = () => call("GetCustomer", { customerId: conversation.visitor.id });
const findField = (label) => page.getByRole("textbox", { name: label, exact: true });

async function press(...keys) {
  for (const key of keys) await page.keyboard.press(key);
}

async function enter(label, text) {
  await findField(label).fill(text);
  await press("Enter");
}

async function expectNameEverywhere(name) {
  for (const place of [".conversation-row", ".conversation-pane h2", ".customer-column > a"]) {
    await page.locator(place, { hasText: name }).waitFor();
  }
}

test("a customer without a name is called by the start of the address, until staff enter one", async () => {
  await expectNameEverywhere(ADDRESS.split("@")[0]);
  await enter("Name", "Ada Lovelace");
  await expectNameEverywhere("Ada Lovelace");
  await page.reload();
  await expectNameEverywhere("Ada Lovelace");
});

test("a refused value stays in its field, and Esc discards it", async () => {
  await enter("Add an address", "no address");
  await page.getByText("Not saved").waitFor();
  assert.equal(await findField("Add an address").inputValue(), "no address");
  await press("Escape");
  assert.equal(await findField("Add an address").inputValue(), "");
  expectOnlyRejection(sam, 400);
});

test("tags and attributes are saved, and so is a note when the page is left", async () => {
  await press("l", "v", "i", "p", "Enter");
  await page.getByRole("button", { name: "Remove the tag vip" }).waitFor();
  assert.doesNotMatch(await page.locator(".customer-column").innerText(), /Phone|Company|External ID/);
  await page.locator(".customer-column > a").click();
  await click(page, "Add an attribute");
  await findField("Attribute").fill("orders");
  await press("Tab", "ArrowRight", "Tab", "7", "Enter");
  await page.getByLabel("orders").waitFor();
  await findField("Customer note").fill("Prefers email");
  await page.goto(`${frontdesk.workspace}#/customers`);
  await expectEventually(async () => (await readRecord()).note, "Prefers email");
  assert.deepEqual((await readRecord()).attributes, { orders: { number: 7 } });
});

test("a new record is merged with its duplicate, and gets the conversations", async () => {
  await click(page, "New customer");
  await findField("Phone").fill("030 4711");
  await enter("Email", ADDRESS);
  await click(page, "More actions");
  await press("ArrowUp", "Escape", "Enter", "End", "ArrowDown", "Enter");
  await page.getByRole("option", { name: "Ada Lovelace" }).waitFor();
  await expectGoodPage(sam, "customer-merge");
  await press("Enter");
  await click(page, "Merge");
  await page.getByRole("heading", { name: "Ada Lovelace" }).waitFor();
  await page.getByRole("link", { name: "Where is my parcel?" }).waitFor();
  assert.equal((await readRecord()).phone, "030 4711");
});

test("an agent finds the customer, but can neither export nor erase", async () => {
  await signIn(agent, frontdesk, "agent", "#/customers?q=nobody");
  await agent.page.getByText("No customer matches").waitFor();
  await agent.page.getByLabel("Search customers").fill("lovel");
  await agent.page.getByRole("link", { name: "Ada Lovelace" }).click();
  await click(agent, "More actions");
  assert.deepEqual(await agent.page.getByRole("menuitem").allInnerTexts(), [
    "Merge with a duplicate…",
  ]);
});

test("an administrator exports the data without the note, and erases the customer", async () => {
  const customer = { email: ADDRESS, name: "A. L." };
  await call("CreateConversation", { kind: "FIRST_MESSAGE_KIND_FORM", customer, text: "Oolong?" });
  await call("CreateView", { name: "Lovelace case" });
  const download = page.waitForEvent("download");
  await click(page, "More actions");
  await press("e", "Enter");
  await page.getByRole("dialog").getByText("Lovelace case").waitFor();
  await expectGoodPage(sam, "customer-export");
  await click(page, "Export the data");
  const exported = await readFile(await (await download).path(), "utf8");
  assert.match(exported, /Where is my parcel/);
  assert.doesNotMatch(exported, /Prefers email|Oolong/);

  await click(page, "More actions");
  await press("End", "Enter");
  await page.getByText("1 conversation and 0 files").waitFor();
  await page.getByRole("switch", { name: "A. L." }).check();
  await page.getByText("2 conversations and 0 files").waitFor();
  // The push that announces an erasure can arrive before the answer.
  const answerLate = async (route) => {
    const response = await route.fetch();
    await agent.page.getByText("Customer not found").waitFor();
    await route.fulfill({ response });
  };
  await page.route(/:erase$/, answerLate, { times: 1 });
  await click(page, "Erase for good");
  await page.getByText("No customers yet").waitFor();
  assert.deepEqual(sam.problems, []);
  await agent.page.reload();
  await agent.page.getByText("Customer not found").waitFor();
});

test("a new company finds the earlier conversations of its domain, also in the inbox", async () => {
  const address = "kim@acme.example";
  await call("CreateCustomer", { addresses: [{ address, verified: true }], externalId: "kim" });
  await call("CreateConversation", { kind: "FIRST_MESSAGE_KIND_FORM", customer: { externalId: "kim" }, text: "Our invoice is wrong" });
  await page.evaluate(() => location.assign("#/customers/companies"));

  await page.getByRole("button", { name: "New company" }).click();
  await findField("Name").fill("Acme");
  await enter("Domains", "acme.example");

  await page.getByRole("link", { name: address, exact: true }).waitFor();
  await page.getByRole("link", { name: "Open in the inbox" }).click();
  await page.getByText("Company: Acme").waitFor();
  await page.locator(".conversation-row", { hasText: "Our invoice is wrong" }).waitFor();
  assert.equal(await page.locator(".conversation-row").count(), 1);
});

async function readDownload(control) {
  const [file] = await Promise.all([page.waitForEvent("download"), control.click()]);
  return readFile(await file.path(), "utf8");
}

test("customers come from a spreadsheet, and leave in both exports", async () => {
  const buffer = Buffer.from("Kunde;E-Mail;Plan\r\nMüller, Zoë;zoe@x.test;9 \x80\r\n;nonsense;\r\n", "latin1");
  await page.goto(`${frontdesk.workspace}#/customers`);

  await click(sam, "Import or export");
  await page.getByRole("menuitem", { name: "Import a spreadsheet" }).click();
  await page.getByLabel("CSV or Excel file").setInputFiles({ name: "list.csv", mimeType: "text/csv", buffer });
  await page.getByText("This file is not UTF-8, as its line 2 shows.").waitFor();
  await page.getByLabel("Encoding").selectOption({ label: "Müller, Zoë;zoe@x.test;9 € (windows-1252)" });
  await page.getByLabel("Kunde").selectOption("name");
  await page.getByText("New: 1. Changed: 0. Unchanged: 0. Rejected: 1. Skipped: 0.").waitFor();
  await expectAccessibleAtAllSizes(sam, "csv-mapping");
  await click(sam, "Import 1 row");
  await page.getByRole("dialog", { name: "Import finished" }).getByText("New: 1. Changed: 0.").waitFor();
  assert.match(await readDownload(page.getByRole("button", { name: "Download full report" })), /^3,.*nonsense/m);
  await click(sam, "Done");
  await page.getByRole("link", { name: "Müller, Zoë" }).waitFor();

  await click(sam, "Import or export");
  const csv = await readDownload(page.getByRole("menuitem", { name: "Export all as CSV" }));
  assert.match(csv, /"Müller, Zoë",zoe@x.test,.*,9 €/);

  await page.goto(`${frontdesk.workspace}#/settings/import`);
  const zip = await readDownload(page.getByRole("button", { name: "Export everything" }));
  assert.match(zip, /^PK.*site\.yaml.*records\.jsonl.*zoe@x\.test/s);
});

function requestToken(fields) {
  const { listen: baseUrl, siteKey } = frontdesk;
  return callApi({ baseUrl }, "IssueVisitorToken", { siteKey, ...fields });
}

async function startChat(token, start) {
  const body = JSON.stringify({ frames: [{ id: 1, hello: { token } }, { id: 2, start }] });
  await (await fetch(`${frontdesk.listen}/v1/frames`, { method: "POST", body })).text();
}

test("a sign-in during the chat shows the verified data apart, also after a reload", async () => {
  secret = (await frontdesk.ctl("identity", "create-secret")).trim();
  await openFeature(agent, "Inbox");
  await setStatusOnline(agent);
  const { token } = await requestToken({});
  const start = {
    visitorName: "The Queen",
    attributes: { tier: "platinum", cart: "3 books" },
    firstMessage: { clientMsgId: "1", text: "Where is my parcel?" },
  };
  await startChat(token, start);
  await acceptOffer(agent, "Where is my parcel?");
  const typed = agent.page.locator(".folding-section", { hasText: "Given by the customer" });
  const verified = agent.page.locator(".folding-section", { hasText: "Verified by your site" });
  await typed.getByText("platinum").waitFor();
  assert.equal(await verified.count(), 0);

  const attributes = { tier: "gold" };
  const customer = { sub: "4711", name: "Ada", email: "ada@shop.example", email_verified: true, attributes };
  await requestToken({ previousToken: token, identityToken: signJwt(secret, customer) });
  for (const isReloaded of [false, true]) {
    if (isReloaded) await agent.page.reload();
    // The signed address leaves this section once the customer's record has it.
    await agent.page.locator(".customer-address", { hasText: "ada@shop.example" }).waitFor();
    await verified.waitFor();
    const values = await verified.locator("dd").allTextContents();
    assert.deepEqual(values, ["Ada", "4711", "gold"]);
    assert.match(await typed.textContent(), /3 books/);
    assert.doesNotMatch(await typed.textContent(), /platinum|Queen/);
  }
  await saveScreenshot(agent.page, "verified-customer");
  assert.deepEqual(await findAccessibilityProblems(agent.page), []);
});

test("an offer shows the name that staff have given the customer", async () => {
  await frontdesk.callAs("supervisor", "CreateCustomer", { externalId: "815", name: "Bo Berg" });
  const { token } = await requestToken({ identityToken: signJwt(secret, { sub: "815" }) });
  await startChat(token, { firstMessage: { clientMsgId: "1", text: "Hello" } });
  await agent.page.locator(".offer", { hasText: "Bo Berg" }).waitFor();
});
