// The small things of every hour: spam, unread marks, notes, own canned replies and files.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectGoodPage } from "../support/browser.mjs";
import { chooseAction, click } from "../support/user-actions.mjs";
import { findChatRow, findComposer, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture(`
queues: [{ name: general }]
priorities: [{ name: urgent, minutes: 240 }]
email: { sender_address: support@demo.example }
`);
const FILE = { name: "offer.txt", mimeType: "text/plain", buffer: Buffer.from("42") };

const openView = (name) => fixture.agent.page.getByRole("navigation", { name: "Views" }).getByRole("link", { name }).click();

async function openNewForm(name) {
  const { page } = fixture.agent;
  const call = await fixture.frontdesk.createCaller("supervisor");
  const customer = { name, email: `${name.replace(" ", ".")}@customer.example` };
  await call("CreateConversation", { kind: "FIRST_MESSAGE_KIND_FORM", customer, text: `A question from ${name}` });
  await openView("All open");
  await findChatRow(page, name).click();
  await page.getByRole("log").getByText(`A question from ${name}`).waitFor();
  return page;
}

test("one key marks spam, and the view Spam brings it back", async () => {
  const page = await openNewForm("Eve");
  await page.keyboard.press("!");
  await findChatRow(page, "Eve").waitFor({ state: "detached" });

  await openView("Spam");
  await findChatRow(page, "Eve").click();
  await page.getByRole("button", { name: "Not spam" }).first().click();

  await openView("All open");
  await findChatRow(page, "Eve").waitFor();
});

test("ticked rows go to Spam, and Undo brings them back", async () => {
  const page = await openNewForm("Mallory");
  await page.keyboard.press("x");

  await page.locator(".bulk-panel").getByRole("button", { name: "Mark as spam" }).click();
  await page.getByText("Marked as spam: 1").waitFor();
  await findChatRow(page, "Mallory").waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Undo" }).last().click();

  await findChatRow(page, "Mallory").waitFor();
});

test("a supervisor renames a tag from the command palette", async (t) => {
  const call = await fixture.frontdesk.createCaller("supervisor");
  const [{ conversationId }] = (await call("ListConversations", {})).conversations;
  await call("UpdateConversation", { conversationId, addTags: ["refnd"] });
  await expectEventually(async () => (await call("ListConversations", { tags: ["refnd"] })).totalSize, 1);
  const { page } = await fixture.openWorkspace(t, "supervisor");

  await page.keyboard.press("Control+k");
  await page.getByRole("dialog").getByRole("combobox").fill("Rename or merge");
  await page.getByRole("option", { name: "Rename or merge a tag" }).click();
  await page.getByRole("combobox", { name: "Tag", exact: true }).fill("refnd");
  await page.getByRole("combobox", { name: "New name" }).fill("refund");
  await click(page, "Rename tag");

  await expectEventually(async () => (await call("GetConversation", { conversationId })).conversation.tags, ["refund"]);
});

test("an unread mark outlasts a reload, and ends with the next look", async () => {
  const page = await openNewForm("Noor");
  const dot = findChatRow(page, "Noor").getByRole("img", { name: "Unread" });
  await dot.waitFor({ state: "detached" });

  await chooseAction(fixture.agent, "Mark as unread");
  await dot.waitFor();
  await page.reload();
  await dot.waitFor();

  await findChatRow(page, "Noor").click();
  await dot.waitFor({ state: "detached" });
});

test("an agent saves a canned reply with the first name", async () => {
  const page = await openNewForm("Ada Lovelace");
  await findComposer(page).click();
  await click(fixture.agent, "My canned replies");
  await click(fixture.agent, "Add canned reply");
  await page.getByRole("textbox", { name: "Shortcut" }).fill("hi");
  await page.getByRole("dialog").getByRole("textbox", { name: "Message" }).fill("Hi {first_name}!");
  await click(fixture.agent, "Save canned reply");
  await page.getByRole("button", { name: "Edit /hi" }).waitFor();
  await expectGoodPage(fixture.agent, "workspace-own-replies");
  await page.getByRole("dialog").getByRole("button", { name: "Close" }).click();

  await findComposer(page).pressSequentially("/hi");
  await page.getByRole("option", { name: "/hi" }).click();

  await expectEventually(() => findComposer(page).innerText(), "Hi Ada!");
});

test("a draft that is saved as a canned reply loses its placeholders", async () => {
  const page = await openNewForm("Ida Noddack");
  await findComposer(page).fill("Bye {first_name}!");

  await click(fixture.agent, "My canned replies");
  await page.getByRole("textbox", { name: "Shortcut" }).fill("bye");
  await click(fixture.agent, "Save canned reply");
  await page.getByRole("dialog").waitFor({ state: "detached" });

  await expectEventually(() => findComposer(page).innerText(), "Bye Ida!");
});

test("a note takes a file, and its author corrects it", async () => {
  const page = await openNewForm("Lise");
  await click(fixture.agent, "Private note");
  await page.locator(".composer input[type=file]").setInputFiles(FILE);
  await page.locator(".upload-item[data-state=done]").waitFor();
  await findComposer(page).pressSequentially("Ask\nBob");
  assert.match(await findComposer(page).innerText(), /Ask\n+Bob/, "Enter begins a line, as in this conversation's replies");
  await page.keyboard.press("Control+Enter");

  await click(fixture.agent, "Edit note");
  await page.getByRole("dialog").getByRole("textbox").fill("Ask Kim");
  await page.getByRole("dialog").getByRole("button", { name: "Save" }).click();

  await page.locator(".message-bubble", { hasText: /Ask Kim.*offer\.txt.*Edited/s }).waitFor();
  await expectGoodPage(fixture.agent, "workspace-edited-note");
});

test("the command palette has an agent's actions on a conversation", async () => {
  const { page } = fixture.agent;
  await page.keyboard.press("Control+k");

  const names = ["Edit note", "Priority: Urgent", "Mark as spam", "Mark as unread", "Merge with", "Split", "Forward"];
  for (const name of [...names, "Change the customer", "Follow by email", "My canned replies"]) {
    await page.getByRole("dialog").getByRole("combobox").fill(name);
    await page.getByRole("dialog").getByRole("option", { name }).first().waitFor();
  }
  await page.keyboard.press("Escape");
});

test("an agent follows a conversation, and turns one kind of email off", async () => {
  const page = await openNewForm("Hedy");
  await chooseAction(fixture.agent, "Follow by email");
  await openView("Following");
  await expectEventually(() => page.locator(".row-name").allInnerTexts(), ["Hedy"]);
  await findChatRow(page, "Hedy").click();
  await chooseAction(fixture.agent, "Stop following");

  await page.locator(".status-button").click();
  await click(fixture.agent, "Your profile");
  await page.getByLabel("A note mentions me").click();
  await click(fixture.agent, "Save");

  const call = await fixture.frontdesk.createCaller("agent");
  await expectEventually(async () => (await call("GetOwnNotifications", {})).muted, ["NOTIFICATION_KIND_MENTIONED"]);
});

test("a first email takes a file", async () => {
  const { page } = fixture.agent;
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "New conversation" }).first().click();
  await dialog.getByRole("combobox").fill("new@customer.example");
  await dialog.getByRole("option", { name: "new@customer.example" }).click();
  await dialog.getByRole("textbox", { name: "Subject" }).fill("Your offer");
  await dialog.getByRole("textbox", { name: "Message" }).fill("Here it is");
  await dialog.locator("input[type=file]").setInputFiles(FILE);
  await dialog.locator(".upload-item[data-state=done]").waitFor();
  await expectGoodPage(fixture.agent, "workspace-first-email-file");

  await dialog.getByRole("button", { name: "Send" }).click();

  await page.locator(".message-bubble", { hasText: /Here it is.*offer\.txt/s }).waitFor();
});

test("the workspace had no error", () => assert.deepEqual(fixture.agent.problems, []));
