// Tickets on the staff's pages: settings, snoozing, fields, due times and mails.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openAdminPage, openEntry, saveDraft, signInToAdmin } from "./support/admin.mjs";
import { expectAccessible, expectEventually, retryUntilPassing } from "./support/browser.mjs";
import {
  expectAccessibleAtAllSizes,
  findChatRow,
  setUpConsoleFixture,
} from "./support/console-fixture.mjs";
import {
  acceptOffer,
  click,
  sendAgentMessage,
  setStatusOnline,
  signInOnPage,
} from "./support/user-actions.mjs";

const fixture = setUpConsoleFixture(`
mail:
  sender_address: support@demo.example
  addresses: [{ address: support@demo.example }]
priorities: [{ name: urgent, title: Urgent, minutes: 240 }]
fields:
  - { name: order, title: Order number, kind: text, required: true }
  - { name: cause, title: Cause, kind: choice, choices: [Delivery, Billing] }
queues:
  - { name: general, title: General, offer_timeout: 5m, wrap_up: 0s, resolve_within: 3d }
  - { name: express, title: Express, offer_timeout: 5m, wrap_up: 0s, answer_within: 1s }
agents:
  - { email: agent@demo.example, name: Alex, capacity: 1 }
`);

const showView = (page, name) => page.locator(".view-tabs").getByRole("button", { name }).click();
const findNotice = (page, text) => page.locator(".notice-line", { hasText: text });

/** Hands a mail over as a mail server does. */
async function deliverMail(lines) {
  const { frontdesk } = fixture;
  const key = { bot: "postman", scopes: ["API_KEY_SCOPE_MAIL"] };
  const { apiKey } = await frontdesk.callAs("supervisor", "CreateApiKey", key);
  const headers = { "Content-Type": "message/rfc822", Authorization: `Bearer ${apiKey}` };
  const response = await fetch(`${frontdesk.listen}/v1/mail`, { method: "POST", headers, body: lines.join("\r\n") });
  assert.ok(response.ok, await response.text());
}

test("a snoozed chat frees its slot, and comes back when the customer answers", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  await setStatusOnline(agent);
  const ada = await fixture.startAcceptedChat(t, "Ada", "Where is my parcel?");
  await sendAgentMessage(agent, "What is your order number?");
  await page.locator(".message-meta", { hasText: "Sent" }).waitFor();
  const bob = await fixture.startChat(t, "Bob", "Do you ship to Oslo?");
  await showView(page, "Queue");
  await findChatRow(page, "Bob").getByText("Solution in").waitFor();
  assert.equal(await page.locator(".offer").count(), 0);

  await showView(page, "Mine");
  await findChatRow(page, "Ada").click();
  await page.keyboard.press("Alt+p");
  await page.getByRole("dialog", { name: "Snooze the chat with Ada" }).waitFor();
  await expectAccessible(agent);
  await page.keyboard.press("Enter");
  await acceptOffer(agent, "Do you ship to Oslo?");
  await findChatRow(page, "Ada").waitFor({ state: "detached" });
  await bob.resolve().stored;

  await showView(page, "Snoozed");
  await findChatRow(page, "Ada").getByText("Customer’s turn").click();
  await page.locator(".snoozed-notice", { hasText: "until the customer answers" }).waitFor();
  await expectAccessibleAtAllSizes(agent, "snoozed-chat");
  await ada.send("It is A-1042").stored;
  await acceptOffer(agent, "Ada");
  await findNotice(page, "Woke up: the customer answered").waitFor();
  await page.locator(".view-tabs [aria-pressed=true]", { hasText: "Mine" }).waitFor();
  await findChatRow(page, "Ada").getByText("It is A-1042").waitFor();
});

test("a chat that is snoozed until tomorrow survives a reload, and can be woken", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  await fixture.startAcceptedChat(t, "Cleo", "Please check with the warehouse");
  await page.getByRole("button", { name: "Snooze", exact: true }).click();
  await page.getByRole("button", { name: "Until tomorrow morning" }).click();
  await page.locator(".toast", { hasText: /^Snoozed until \w+ 09:00$/ }).waitFor();
  await page.reload();
  await showView(page, "Snoozed");
  await findChatRow(page, "Cleo").getByText("09:00").click();
  await page.getByRole("button", { name: "Wake now" }).click();
  await showView(page, "Mine");
  await findChatRow(page, "Cleo").click();
  await findNotice(page, "Woken by the team").waitFor();
});

test("ending a chat asks for the required field", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  const chat = await fixture.startAcceptedChat(t, "Dana", "My invoice is wrong");
  const ticket = page.getByRole("region", { name: "Ticket" });
  await agent.context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await ticket.getByRole("button", { name: "Copy the reference" }).click();
  await ticket.getByText("Copied").waitFor();
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^\w{5}-\w{5}$/);
  await ticket.getByLabel("Priority").selectOption("Urgent");
  await findChatRow(page, "Dana").getByText("Urgent").waitFor();
  await ticket.getByLabel("Cause").selectOption("Billing");
  await findNotice(page, "Cause: Billing").waitFor();
  await ticket.getByLabel("Order number").fill("A-1");
  await page.keyboard.press("Enter");
  await findNotice(page, "Order number: A-1").waitFor();
  await ticket.getByLabel("Order number").fill("");
  await page.keyboard.press("Tab");
  await findNotice(page, "Order number was cleared").waitFor();

  await page.getByRole("button", { name: "End", exact: true }).click();
  const dialog = page.getByRole("dialog");
  assert.ok(await dialog.getByRole("button", { name: "End chat" }).isDisabled());
  await expectAccessible(agent);
  await page.keyboard.type("A-1042");
  await page.keyboard.press("Enter");
  await findNotice(page, "Order number: A-1042").waitFor();
  await expectEventually(() => chat.state.phase, "resolved");
});

test("the board lists what is overdue first, and counts snoozed chats", async (t) => {
  const { page } = fixture.agent;
  await fixture.startAcceptedChat(t, "Emmy", "The lamp is broken");
  await page.getByRole("button", { name: "Snooze", exact: true }).click();
  const inTenDays = new Date(Date.now() + 10 * 86_400_000).toISOString().slice(0, 10);
  await page.getByLabel("Until another time").fill(`${inTenDays}T14:30`);
  await page.getByRole("dialog").getByRole("button", { name: "Snooze" }).click();
  await page.locator(".toast", { hasText: "14:30" }).waitFor();
  await fixture.startChat(t, "Finn", "Quick, please", { queue: "express" });
  const supervisor = await fixture.openPage(t);
  await signInOnPage(supervisor, fixture.frontdesk, "supervisor", fixture.frontdesk.supervisor);
  const rows = supervisor.page.locator(".due tbody tr");
  await retryUntilPassing(async () => {
    const texts = (await rows.allInnerTexts()).map((text) => text.replace(/\s+/g, " "));
    assert.match(texts.join("\n"), /^Finn.* overdue First answer Express.*\nEmmy.* Solution General Alex ?snoozed/);
    const tiles = await supervisor.page.locator(".summary-tiles").innerText();
    assert.match(tiles, /Snoozed\s+1\s+Overdue\s+1/);
  });
  await expectAccessibleAtAllSizes(supervisor, "due-board");
  await rows.getByRole("button", { name: "Emmy" }).click();
  await supervisor.page.getByRole("button", { name: "Wake now" }).click();
  await findNotice(supervisor.page, "Woken by the team").waitFor();
  assert.deepEqual(supervisor.problems, []);
});

test("a mail is answered by mail, and the console shows what became of it", async () => {
  const { agent } = fixture;
  const { page } = agent;
  await deliverMail([
    "From: Grace <grace@customer.example>",
    "To: support@demo.example",
    "Subject: Order A-77",
    "Message-ID: <1@customer.example>",
    "",
    "The chair has only three legs.",
  ]);
  await showView(page, "Queue");
  await findChatRow(page, "three legs").click();
  await expectAccessibleAtAllSizes(agent, "unassigned-mail");
  assert.equal(await page.locator(".offer").count(), 0);
  await click(page.getByRole("main"), "Pick");
  const message = page.locator(".message-bubble", { hasText: "three legs" });
  await message.getByText("Order A-77").waitFor();
  await message.getByText("The sender grace@customer.example is not verified").waitFor();
  await page.getByText("Your reply goes out by mail to grace@customer.example").waitFor();
  await sendAgentMessage(agent, "The fourth is on its way.");
  await page.getByRole("button", { name: "Mail the transcript" }).click();
  assert.equal(await page.getByLabel("Send to").inputValue(), "grace@customer.example");
  await page.getByRole("dialog").getByRole("button", { name: "Send" }).click();
  await findNotice(page, "The mail with the transcript was sent").waitFor();
  await page.locator(".message-meta", { hasText: "Sent by mail" }).waitFor();
  await expectAccessibleAtAllSizes(agent, "mail-chat");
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
  await openAdminPage(supervisor, "Tickets");
  await addNamed("Add a priority", "Can wait");
  await page.getByLabel("Head start in minutes").last().pressSequentially("0");
  await addNamed("Add a field", "Delivery date");
  await page.getByLabel("Kind").last().selectOption("Date");
  await page.getByLabel("Needed to end a chat").last().check();
  await expectAccessible(supervisor);
  await openAdminPage(supervisor, "Queues and hours");
  const queue = await openEntry(supervisor, "General");
  await queue.getByRole("spinbutton", { name: "Aim for each next answer within" }).fill("45");
  await saveDraft(supervisor);

  const saved = await fixture.frontdesk.ctl("config", "get");
  assert.match(saved, /reply_within: 45m/);
  assert.match(saved, /name: can-wait\s+title: Can wait\s+minutes: 300/);
  assert.match(saved, /name: delivery-date\s+title: Delivery date\s+kind: date\s+required: true/);
  assert.deepEqual(supervisor.problems, []);
});
