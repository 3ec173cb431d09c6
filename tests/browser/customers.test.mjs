// Staff edit, find, merge, export and erase customers. The kit's menus and pickers are used by keyboard.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { expectEventually, expectGoodPage, expectOnlyRejection } from "./support/browser.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";
import { click, signIn } from "./support/user-actions.mjs";

const ADDRESS = "ada@shop.example";
let sam;
let agent;
let page;
let call;
let conversation;

setUpFixture(async (openUsers) => {
  [sam, agent] = await openUsers(2, { reducedMotion: "reduce" });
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

test("a customer without a name is called by the address everywhere, until staff enter one", async () => {
  await expectNameEverywhere(ADDRESS);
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
