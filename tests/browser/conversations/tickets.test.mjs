// Tickets on the staff's pages: settings, snoozing, fields, due times and emails.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openAdminPage, saveDraft, signInToAdmin } from "../support/admin.mjs";
import { expectAccessible, expectEventually, saveScreenshot } from "../support/browser.mjs";
import {
  expectAccessibleAtAllSizes,
  findChatRow,
  setUpWorkspaceFixture,
} from "../support/workspace-fixture.mjs";
import {
  acceptOffer,
  chooseAction,
  click,
  sendAgentMessage,
  sendByKey,
  setStatusOnline,
} from "../support/user-actions.mjs";

const fixture = setUpWorkspaceFixture(`
email:
  sender_address: support@demo.example
  addresses: [{ address: support@demo.example }]
priorities: [{ name: urgent, title: Urgent, minutes: 240 }]
fields:
  - { name: order, title: Order number, kind: text, required: true }
  - { name: cause, title: Cause, kind: choice, choices: [Delivery, Billing] }
queues:
  - { name: general, title: General, offer_timeout: 5m, wrap_up: 0s, resolve_within: 3d }
agents:
  - { email: agent@demo.example, name: Alex, capacity: 1 }
`);

const showView = (page, name) => page.getByRole("navigation", { name: "Views" }).getByRole("link", { name }).click();
const expectNotice = (page, hasText) => page.locator(".notice-line", { hasText }).waitFor({ state: "attached" });

/** Hands an email over as a mail server does. */
async function deliverEmail(lines) {
  const { frontdesk } = fixture;
  const key = { bot: "postman", scopes: ["API_KEY_SCOPE_EMAIL"] };
  const { apiKey } = await frontdesk.callAs("supervisor", "CreateApiKey", key);
  const headers = { "Content-Type": "message/rfc822", Authorization: `Bearer ${apiKey}` };
  const response = await fetch(`${frontdesk.listen}/v1/email`, { method: "POST", headers, body: lines.join("\r\n") });
  assert.ok(response.ok, await response.text());
}

test("a snoozed chat frees its slot, and comes back when the customer answers", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  await setStatusOnline(agent);
  const ada = await fixture.startAcceptedChat(t, "Ada", "Where is my parcel?");
  await sendAgentMessage(agent, "What is your order number?");
  await page.locator(".message-meta", { hasText: "Sent" }).waitFor();
  // An unseen reply would be a more urgent notice than the snooze.
  await expectEventually(() => ada.messages.some(({ text }) => text.includes("order number")), true);
  ada.markRead();
  const bob = await fixture.startChat(t, "Bob", "Do you ship to Oslo?");
  await showView(page, "Unassigned");
  await findChatRow(page, "Bob").click();
  await page.getByText("Bob is waiting in the live chat").waitFor();
  await expectAccessible(agent);
  assert.equal(await page.locator(".offer").count(), 0);

  await showView(page, "Mine");
  await findChatRow(page, "Ada").click();
  await page.getByRole("log").getByText("Where is my parcel?").waitFor();
  await page.keyboard.press("Alt+s");
  await page.getByRole("dialog", { name: "Snooze" }).waitFor();
  await expectAccessible(agent);
  await page.keyboard.press("Enter");
  await acceptOffer(agent, "Do you ship to Oslo?");
  await findChatRow(page, "Ada").waitFor({ state: "detached" });
  await bob.resolve().stored;

  await showView(page, "Snoozed");
  await findChatRow(page, "Ada").click();
  await page.locator(".conversation-status", { hasText: "until the customer answers" }).waitFor();
  await expectAccessible(agent);
  await ada.send("It is A-1042").stored;
  await acceptOffer(agent, "Ada");
  await expectNotice(page, "Woke up: the customer answered");
  await showView(page, "Mine");
  await findChatRow(page, "Ada").getByText("It is A-1042").waitFor();
});

test("a chat that is snoozed until tomorrow survives a reload, and can be woken", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  await fixture.startAcceptedChat(t, "Cleo", "Please check with the warehouse");
  await page.getByRole("button", { name: "Snooze", exact: true }).click();
  await page.getByRole("option", { name: "Until another time" }).click();
  await page.keyboard.press("Enter");
  await page.locator(".toast", { hasText: /^Snoozed until \w+ 09:00/ }).waitFor();
  await page.reload();
  await showView(page, "Snoozed");
  await findChatRow(page, "Cleo").click();
  await page.getByRole("button", { name: "Reopen" }).click();
  await showView(page, "Mine");
  await findChatRow(page, "Cleo").click();
  await expectNotice(page, "Woken by the team");
});

test("the column shows the due time, and saves a priority, a field and a tag", async (t) => {
  const { page } = fixture.agent;
  await fixture.startAcceptedChat(t, "Cora", "The lid is missing");
  const column = page.locator(".customer-column", { hasText: "Cora" });
  await column.locator("[data-tooltip] > .badge", { hasText: /\d/ }).waitFor();
  await column.getByLabel("Priority").selectOption("Urgent");
  await column.getByLabel("Cause").selectOption("Billing");
  await click(column, "Add a tag");
  await page.locator("[role=combobox]:focus").fill("lid");
  await page.getByRole("option", { name: "lid" }).click();
  const read = await fixture.frontdesk.createConversationReader(page.url().split("/").at(-1));
  await expectEventually(async () => {
    const conversation = await read();
    return [conversation.extraPriorityMinutes, conversation.fields?.cause, conversation.tags];
  }, [240, "Billing", ["lid"]]);
});

test("resolving asks for the required field", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  const chat = await fixture.startAcceptedChat(t, "Dana", "My invoice is wrong");
  await click(page, "Resolve");
  const dialog = page.getByRole("dialog");
  assert.ok(await dialog.getByRole("button", { name: "Resolve" }).isDisabled());
  await expectAccessible(agent);
  await page.keyboard.type("A-1042");
  await page.keyboard.press("Enter");
  await expectEventually(() => chat.state.phase, "resolved");
});

test("an email is answered by email, and the workspace shows what became of it", async () => {
  const { agent } = fixture;
  const { page } = agent;
  await deliverEmail([
    "From: Grace <grace@customer.example>",
    "To: support@demo.example",
    "Subject: Order A-77",
    "Message-ID: <1@customer.example>",
    "",
    "The chair has only three legs.",
  ]);
  await showView(page, "Unassigned");
  await findChatRow(page, "three legs").click();
  assert.equal(await page.locator(".offer").count(), 0);
  await click(page.getByRole("main"), "Assign to me");
  const message = page.locator(".message-bubble", { hasText: "three legs" });
  await page.getByRole("heading", { name: "Order A-77" }).waitFor();
  await message.getByText("to support@demo.example").waitFor();
  await page.locator("#reply-destination", { hasText: "To Grace" }).waitFor();
  await page.keyboard.type("rDear Grace,\nthe fourth is on its way.");
  await sendByKey(page);
  await page.getByRole("log").getByText("Dear Grace, the fourth").waitFor();
  await chooseAction(agent, "Email the transcript…");
  assert.equal(await page.getByLabel("Send to").inputValue(), "grace@customer.example");
  await page.getByRole("dialog").getByRole("button", { name: "Send" }).click();
  await expectNotice(page, "The email with the transcript was sent");
  await page.locator(".message-meta", { hasText: "Sent by email" }).waitFor();
  await expectAccessibleAtAllSizes(agent, "email-chat");
  assert.deepEqual(agent.problems, []);
});

test("a supervisor adds a priority, a field and a target in the settings", async (t) => {
  const supervisor = await fixture.openPage(t);
  const { page } = supervisor;
  const addNamed = async (button, name) => {
    await page.getByRole("button", { name: button }).click();
    await page.getByRole("dialog").getByLabel("Name").fill(name);
    await page.keyboard.press("Enter");
    await page.getByRole("button", { name: `Remove ${name}` }).waitFor();
  };
  await signInToAdmin(supervisor, fixture.frontdesk);
  await openAdminPage(supervisor, "Fields and priorities");
  await addNamed("Add a priority", "Can wait");
  await page.getByLabel("Head start in minutes").last().pressSequentially("0");
  await addNamed("Add a field", "Delivery date");
  await page.getByLabel("Kind").last().selectOption("Date");
  await page.getByLabel("Required to resolve a conversation").last().check();
  await openAdminPage(supervisor, "SLA targets");
  await page.locator(".card", { hasText: "General" }).getByRole("spinbutton", { name: "Each next response within" }).fill("45");
  await saveDraft(supervisor);

  const saved = await fixture.frontdesk.ctl("config", "get");
  assert.match(saved, /reply_within: 45m/);
  assert.match(saved, /name: can-wait\s+title: Can wait\s+minutes: 300/);
  assert.match(saved, /name: delivery-date\s+title: Delivery date\s+kind: date\s+required: true/);
  assert.deepEqual(supervisor.problems, []);
});

test("a supervisor renames a choice, and the conversation that has it follows", async (t) => {
  const supervisor = await fixture.openPage(t);
  const { page } = supervisor;
  await signInToAdmin(supervisor, fixture.frontdesk);
  await openAdminPage(supervisor, "Fields and priorities");
  await page.getByRole("button", { name: "Rename a choice" }).click();
  const dialog = page.getByRole("dialog", { name: "Rename a choice" });
  await dialog.getByLabel("Choice").selectOption("Billing");
  await dialog.getByLabel("New name").fill("Payment");
  await expectAccessible(supervisor);
  await saveScreenshot(page, "rename-choice");
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Remove Payment" }).waitFor();
  await saveScreenshot(page, "renamed-choice");
  await saveDraft(supervisor);

  await expectEventually(async () => {
    const request = { includeMessages: true };
    const { conversations } = await fixture.frontdesk.callAs("supervisor", "ListConversations", request);
    return conversations.flatMap(({ fields }) => fields?.cause ?? []);
  }, ["Payment"]);
  assert.deepEqual(supervisor.problems, []);
});
