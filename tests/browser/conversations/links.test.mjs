// An agent merges, splits and forwards conversations, and changes a customer.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectGoodPage } from "../support/browser.mjs";
import { chooseAction, click, sendAgentMessage, sendByKey } from "../support/user-actions.mjs";
import { findComposer, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture("queues: [{ name: general }]\nemail: { sender_address: support@demo.example }");

const findInThread = (text) => fixture.agent.page.getByRole("log").getByText(text).first();

async function openQuestion(name, text) {
  const [firstLine] = text.split("\n");
  const customer = { name, externalId: name, email: `${name}@customer.example` };
  const form = { kind: "FIRST_MESSAGE_KIND_FORM", customer, text };
  const { conversationId } = await fixture.frontdesk.callAs("supervisor", "CreateConversation", form);
  await fixture.agent.page.goto(`${fixture.frontdesk.workspace}#/inbox/all/${conversationId}`);
  await fixture.agent.page.locator(".conversation-row", { hasText: firstLine }).waitFor();
  await findInThread(firstLine).waitFor();
  return conversationId;
}

async function submitDialog(name, fields) {
  await chooseAction(fixture.agent, `${name}…`);
  const dialog = fixture.agent.page.getByRole("dialog", { name });
  for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label, { exact: true }).fill(text);
  await expectGoodPage(fixture.agent, `links-${name.split(" ")[0].toLowerCase()}`);
  await click(dialog, name);
}

test("the offered merge leaves one row and one thread, and Undo brings both back", async () => {
  const { agent } = fixture;
  await openQuestion("Ida", "The lid is broken");
  await openQuestion("Ida", "The handle is loose");
  const secondRow = agent.page.locator(".conversation-row", { hasText: "The handle is loose" });

  await click(agent, "Another open conversation");
  await click(agent, "Merge");
  await findInThread("The lid is broken").waitFor();
  await secondRow.waitFor({ state: "detached" });

  await click(agent, "Undo");
  await findInThread("The lid is broken").waitFor({ state: "detached" });
  await secondRow.waitFor();
});

test("two agents in the halves of a merged conversation see each other, and the second reply is held", async (t) => {
  const { agent, frontdesk } = fixture;
  const first = await openQuestion("Jo", "The lamp flickers");
  const conversationId = await openQuestion("Jo", "The cable is short");
  await frontdesk.callAs("supervisor", "MergeConversations", { conversationId, otherConversationId: first });
  const sam = await fixture.openWorkspace(t, "supervisor");
  await sam.page.goto(`${frontdesk.workspace}#/inbox/all/${first}`);
  await agent.page.locator(".notice-chip", { hasText: "Sam" }).waitFor();
  await sam.page.locator(".notice-chip", { hasText: "Alex" }).waitFor();

  await findComposer(agent.page).fill("We cannot refund it");
  await sam.page.locator(".conversation-notice", { hasText: "Alex" }).waitFor();
  await sendAgentMessage(sam, "We refund it");
  await chooseAction(sam, "Resolve");
  await agent.page.getByRole("button", { name: "Reopen" }).first().waitFor();
  await sendByKey(agent.page);

  await agent.page.getByRole("button", { name: "Send anyway" }).waitFor();
  const readState = await frontdesk.createConversationReader(conversationId);
  assert.equal((await readState()).phase, "CONVERSATION_PHASE_RESOLVED");

  await click(agent, "Send anyway");
  await expectEventually(async () => (await readState()).lastReply, "We cannot refund it");
});

test("a forward, a split and a new customer get copies, which an erasure reaches", async () => {
  const conversationId = await openQuestion("Ben", "The kettle leaks");

  await submitDialog("Forward", { To: "orders@supplier.example", Message: "Can you replace it?" });
  await findInThread("Side conversation with orders@supplier.example").waitFor();
  await expectGoodPage(fixture.agent, "links-side-conversation");

  await submitDialog("Split", {});
  await findInThread("Split from the conversation").waitFor();

  await submitDialog("Change the customer", { "Email address": "cy@customer.example", Name: "Cy" });
  await findInThread("Copied from another customer").waitFor();
  await findInThread("The kettle leaks").waitFor();

  await fixture.frontdesk.callAs("supervisor", "RemoveConversation", { conversationId });
  await findInThread("The kettle leaks").waitFor({ state: "detached" });
  const { conversation } = await fixture.frontdesk.callAs("supervisor", "GetConversation", { conversationId });
  const side = { conversationId: conversation.links[0].conversationId };
  assert.ok((await fixture.frontdesk.callAs("supervisor", "GetConversation", side)).conversation.erased);
});

test("a new customer gets a forwarded email without the colleague's remark", async () => {
  await openQuestion("Di", "She is a pain\n\nFrom: Eve <eve@home.example>\nSubject: Refund\n\nI want a refund");

  await submitDialog("Change the customer", { "Email address": "eve@home.example" });

  await findInThread("Copied from another customer").waitFor();
  await findInThread("I want a refund").waitFor();
  assert.equal(await findInThread("She is a pain").count(), 0);
});
