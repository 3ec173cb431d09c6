// An agent works through the inbox: rows, keys, filters, saved views, several rows, writing first.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectAccessible, expectEventually, expectMessages } from "../support/browser.mjs";
import { click, sendAgentMessage, sendByKey, setStatusOnline } from "../support/user-actions.mjs";
import { DESKTOP, findChatRow, PHONE, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture(`
queues: [{ name: general, offer_timeout: 5m }, { name: billing, title: Invoices }]
priorities: [{ name: urgent, title: Urgent, minutes: 60 }]
email: { sender_address: support@demo.example }
rules: [{ name: welcome, on: started, do: [{ message: { en: "We will be right with you." } }] }]
`);

/** Returns the ids of the new conversations. */
async function receiveForms(names, queue = "general") {
  const call = await fixture.frontdesk.createCaller("supervisor");
  const ids = [];
  for (const name of names) {
    const customer = { name, email: `${name}@customer.example` };
    const form = { kind: "FIRST_MESSAGE_KIND_FORM", customer, queue, text: `A question from ${name}` };
    ids.push((await call("CreateConversation", form)).conversationId);
  }
  return ids;
}

async function press(...keys) {
  for (const key of keys) await fixture.agent.page.keyboard.press(key);
}

/** Types into the list that a key has opened, and takes its first option. */
async function choose(text) {
  const { page } = fixture.agent;
  await page.locator("[role=combobox]:focus").fill(text);
  await page.getByRole("option", { name: text, selected: true }).waitFor();
  await press("Enter");
}

const findView = (name) => fixture.agent.page.getByRole("navigation", { name: "Views" }).getByRole("link", { name });
const expectRows = (names) => expectEventually(() => fixture.agent.page.locator(".row-name").allInnerTexts(), names);
const expectOpen = (name) => fixture.agent.page.getByRole("log").getByText(`A question from ${name}`).waitFor();

test("a row has a whole line of the customer's last words, and one clock", async (t) => {
  const { page } = fixture.agent;
  await setStatusOnline(fixture.agent);
  const chat = await fixture.startAcceptedChat(t, "Maria", "Hello");
  await fixture.startAcceptedChat(t, "Noor", "Good day");
  const text = "The lamp arrived with a broken shade";
  await chat.send(text).stored;
  const row = findChatRow(page, "Maria");
  await row.getByRole("img", { name: "Unread" }).waitFor();
  await press("Alt+1");
  await row.getByRole("img", { name: "Unread" }).waitFor({ state: "detached" });
  assert.ok(await row.getByText(text).evaluate((line) => line.scrollWidth === line.clientWidth));
  await sendAgentMessage(fixture.agent, "I am sorry");
  await row.getByRole("img", { name: "Waiting for an answer" }).waitFor({ state: "detached" });
  await row.getByText("Replied: I am sorry").waitFor();
  assert.equal(await row.locator(".row-clock").count(), 1);
});

test("the customer's details stand beside the thread, and on a telephone in a drawer", async (t) => {
  const { page } = fixture.agent;
  const visit = { language: "bn", page: "https://shop.example/cart", attributes: { basket: "2 items" } };
  await fixture.startAcceptedChat(t, "Asima", "Hello", visit);
  await page.locator(".customer-column").getByText("Bangla").waitFor();
  await page.setViewportSize(PHONE);
  t.after(() => page.setViewportSize(DESKTOP));
  await page.getByRole("button", { name: "Customer details", expanded: false }).click();
  for (const text of ["shop.example/cart", "2 items"]) await page.getByRole("dialog").getByText(text).waitFor();
  await expectAccessible(fixture.agent);
  await press("Escape");
});

test("keys answer, resolve and snooze, and the list does not wait for the server's", async (t) => {
  const { page } = fixture.agent;
  await receiveForms(["Ada", "Ben", "Cy", "Di"]);
  await press("g", "u");
  await expectRows(["Ada", "Ben", "Cy", "Di"]);
  await page.evaluate(() => {
    const { parse } = JSON;
    JSON.parse = (text) => parse(text, (key, value) => (key === "list" ? undefined : value));
  });
  t.after(() => page.reload());
  await press("j", "j");
  await expectOpen("Ben");
  await press("r");
  await page.locator(".composer-field:focus").fill("It ships today");
  await sendByKey(page);
  await expectRows(["Ada", "Cy", "Di"]);
  await press("Alt+e");
  await expectOpen("Cy");
  await page.locator(".composer-field:focus").waitFor();
  await press("Escape", "s");
  await choose("1 hour");
  await expectOpen("Di");
  await findView("Unassigned 2").waitFor();
  await press("?");
  await page.getByRole("dialog").getByText("Next conversation").waitFor();
  await expectAccessible(fixture.agent);
});

test("a filter has an address, and becomes a view that follows a colleague's change", async () => {
  const { page } = fixture.agent;
  const [conversationId] = await receiveForms(["Eve", "Flo"], "billing");
  await findView("Unassigned 4").click();
  await press("f");
  await choose("Invoices");
  await expectRows(["Eve", "Flo"]);
  await press("o", "n", "Enter");
  await expectRows(["Flo", "Eve"]);
  assert.equal(new URL(page.url()).hash, "#/inbox/unassigned?queue=billing&order=LIST_ORDER_UNSPECIFIED");
  await click(page, "Save as a view");
  await page.getByLabel("Name of the view").fill("Money");
  await press("Enter");
  await findView("Money 2").waitFor();
  await fixture.frontdesk.callAs("supervisor", "PickConversation", { conversationId });
  await expectRows(["Flo"]);
  await click(page, "Remove the filter Assignee: Nobody");
  await click(page, "Update the view");
  await findView("Money 2").waitFor();
  await click(page, "Edit the view");
  await page.getByRole("menuitem", { name: "Rename the view" }).click();
  await page.getByLabel("Name of the view").fill("Money matters");
  await press("Enter");
  await page.locator("dialog").waitFor({ state: "detached" });
  await findView("Money matters 2").waitFor();

  await click(page, "Edit the view");
  await page.getByRole("menuitem", { name: "Share with the whole team" }).click();
  const call = await fixture.frontdesk.createCaller("supervisor");
  const findShared = async () => (await call("ListViews", {})).views.find(({ shared }) => shared);
  await expectEventually(async () => (await findShared())?.name, "Money matters");
  await call("UpdateView", { viewId: (await findShared()).viewId, name: "Money for all" });
  await findView("Money for all 2").waitFor();
  await click(page, "Edit the view");
  await page.getByRole("menuitem", { name: "Delete the view" }).click();
  await click(page, "Delete the view");
  await findView("Money").waitFor({ state: "detached" });
});

test("several rows change at once, and a refused one stays selected", async (t) => {
  const { page } = fixture.agent;
  await findView("Unassigned").click();
  await page.getByLabel("Select Flo").click();
  await page.getByLabel("Select Ada").click({ modifiers: ["Shift"] });
  await page.getByRole("heading", { name: "3 conversations selected" }).waitFor();
  await expectAccessible(fixture.agent);
  await press("l");
  await choose("recall");
  await expectEventually(() => findChatRow(page, "recall").count(), 3);
  await press("e");
  await expectRows([]);
  await click(page, "Undo");
  await fixture.startChat(t, "Gil", "Anybody there?");
  await expectRows(["Gil", "Flo", "Di", "Ada"]);
  await press("Shift+X", "a");
  await choose("Sam");
  await page.getByText("1 conversation was not changed.").waitFor();
  await page.getByRole("checkbox", { name: "Select Gil", checked: true }).waitFor();
  await expectRows(["Gil"]);
});

test("a long list draws few rows, and keeps its place on a telephone", async (t) => {
  const { page } = fixture.agent;
  await receiveForms(Array.from({ length: 60 }, (_, number) => `Kim${number}`));
  await page.setViewportSize(PHONE);
  t.after(() => page.setViewportSize(DESKTOP));
  await findView("Unassigned 60").waitFor();
  await expectEventually(async () => {
    await page.locator(".list-rows").evaluate((list) => list.scrollBy(0, 2_000));
    return findChatRow(page, "Kim0").count();
  }, 1);
  assert.ok((await page.locator(".conversation-row").count()) < 20);
  await findChatRow(page, "Kim0").click();
  await expectOpen("Kim0");
  await page.goBack();
  await findChatRow(page, "Kim0").waitFor();
});

test("an agent writes first, and the text outlasts Esc", async () => {
  const { page } = fixture.agent;
  await press("c");
  await choose("Flo");
  await page.getByLabel("Subject").fill("Your coat");
  await page.getByRole("textbox", { name: "Message" }).fill("Is green fine?");
  await press("Escape");
  await page.locator("dialog").waitFor({ state: "detached" });
  await press("c");
  await click(page, "Send");
  await expectMessages(page, ["Is green fine?"]);
});

test("the browser's language holds until the agent chooses another", async (t) => {
  const { page } = await fixture.openWorkspace(t, "agent", { locale: "fr-CH" });
  await page.getByRole("link", { name: "Non attribuées" }).waitFor();
  assert.equal(await page.locator("html").getAttribute("lang"), "fr-CH");
  await page.locator(".status-button").click();
  await page.locator(".status-menu select").selectOption("de");
  await page.getByRole("link", { name: "Nicht zugewiesen" }).click();
  await findChatRow(page, "Kim0").click();
  await page.getByRole("button", { name: "Weitere Aktionen" }).waitFor();
});

test("a shared view reaches a colleague, and ticked rows get a priority, a queue and a snooze", async (t) => {
  const [conversationId] = await receiveForms(["Lou"], "billing");
  const { page } = await fixture.openWorkspace(t, "supervisor");
  await page.goto(`${fixture.frontdesk.workspace}#/inbox/unassigned?channel=form&order=LIST_ORDER_UNSPECIFIED`);
  await click(page, "Save as a view");
  await page.getByLabel("Name of the view").fill("Forms");
  await page.getByText("Share with the whole team").click();
  await click(page, "Save");
  await page.getByRole("button", { name: "Edit the view" }).waitFor();
  await page.getByLabel("Select Lou").click();
  const read = await fixture.frontdesk.createConversationReader(conversationId);
  for (const [action, option, member, value] of [
    ["Set the priority", "Urgent", "extraPriorityMinutes", 60],
    ["Move to a queue", "general", "queue", "general"],
    ["Snooze", "1 hour", "phase", "CONVERSATION_PHASE_SNOOZED"],
  ]) {
    await page.locator(".bulk-panel").getByRole("button", { name: action }).click();
    await page.getByRole("option", { name: option }).click();
    await expectEventually(async () => (await read())[member], value);
  }
  await findView("Forms").waitFor();
});

test("a colleague's new name for a customer shows with the next list", async () => {
  const { frontdesk, agent } = fixture;
  const [conversationId] = await receiveForms(["Max"]);
  await agent.page.goto(`${frontdesk.workspace}#/inbox/all/${conversationId}?order=LIST_ORDER_UNSPECIFIED`);
  await agent.page.locator(".customer-record").getByText("Max@customer.example").waitFor();
  const { conversation } = await frontdesk.callAs("supervisor", "GetConversation", { conversationId });
  await frontdesk.callAs("supervisor", "UpdateCustomer", { customerId: conversation.visitor.id, name: "Max Born" });
  await receiveForms(["Ned"]);
  await agent.page.locator(".customer-column").getByRole("link", { name: "Max Born" }).waitFor();
});

test("the inbox had no error", () => assert.deepEqual(fixture.agent.problems, []));
