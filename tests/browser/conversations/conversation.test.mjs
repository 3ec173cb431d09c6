// Two people at one conversation: assigning, watching, colliding, and changes under a draft.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectGoodPage } from "../support/browser.mjs";
import { acceptOffer, chooseAction, click, sendAgentMessage, setStatusOnline, signIn, signInOnPage } from "../support/user-actions.mjs";
import { findComposer, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture("queues: [{ name: general, offer_timeout: 5m }]");

const expectStatus = ({ page }, text) => page.locator(".conversation-status").getByText(text).waitFor();
const expectInHeader = ({ page }, name) => page.locator(".conversation-header").getByRole("button", { name }).waitFor();

async function openAsSupervisor(t, id) {
  const sam = await fixture.openPage(t);
  await signIn(sam, fixture.frontdesk, "supervisor", `#/inbox/all/${id}`);
  await findComposer(sam.page).waitFor();
  return sam;
}

test("colleagues see each other, and no draft is lost to what the other does", async (t) => {
  const { agent: alex, frontdesk } = fixture;
  const form = { kind: "FIRST_MESSAGE_KIND_FORM", customer: { email: "ida@customer.example" }, text: "Is it blue?" };
  const { conversationId } = await frontdesk.callAs("supervisor", "CreateConversation", form);
  await alex.page.goto(`${frontdesk.workspace}#/inbox/all/${conversationId}`);
  await click(alex, "Assignee: Unassigned");
  await alex.page.getByRole("option", { name: /Sam.*Offline/ }).click();
  await expectInHeader(alex, "Assignee: Sam");
  const sam = await openAsSupervisor(t, conversationId);
  await expectInHeader(alex, "Also here: Sam");
  await expectInHeader(sam, "Also here: Alex");

  await findComposer(alex.page).fill("It is blue.");
  await expectStatus(sam, "Alex is writing a reply");
  await sendAgentMessage(sam, "It is green.");
  await alex.page.getByRole("log").getByText("It is green.").waitFor();
  await alex.page.keyboard.press("Control+Enter");
  await alex.page.keyboard.press("Alt+e");
  await alex.page.getByText("Send or discard it first.").waitFor();
  await expectGoodPage(alex, "held-back");
  await click(alex.page.getByRole("log"), "Edit");

  await frontdesk.callAs("supervisor", "ResolveConversation", { conversationId });
  await expectStatus(alex, "Sam resolved the conversation");
  await click(alex, "Reopen and send");
  await sam.page.getByRole("log").getByText("It is blue.").waitFor();

  await click(sam, "Resolve");
  await expectInHeader(alex, "Reopen");
  await click(alex, "Private note");
  await findComposer(alex.page).fill("Teal, in fact.");
  await click(alex, "Add note");
  await click(sam, "Undo");
  await sam.page.getByRole("log").getByText("Teal, in fact.").waitFor();

  await findComposer(alex.page).fill("Half a note");
  await chooseAction(sam, "Remove the conversation…");
  await click(sam, "Remove");
  await expectStatus(alex, "The conversation was removed.");
  // A draft may name the customer, so an erasure takes it too.
  assert.doesNotMatch(await alex.page.locator(".conversation-pane").innerText(), /blue|Teal|Half a note/);
  await expectGoodPage(alex, "removed");
});

test("a supervisor whispers, takes a live chat over, and puts it back", async (t) => {
  const { agent: alex } = fixture;
  await setStatusOnline(alex);
  const chat = await fixture.startAcceptedChat(t, "Ada", "I want a discount");
  const sam = await openAsSupervisor(t, chat.id);
  await sam.page.getByRole("textbox", { name: "Whisper" }).fill("Offer five percent");
  await click(sam, "Send");
  await alex.page.locator("[data-message-kind=whisper]", { hasText: "five percent" }).waitFor();
  await expectGoodPage(sam, "whisper");
  await click(sam, "Assign to me");
  await sam.page.getByText("needs an agent who is online").waitFor();
  await setStatusOnline(sam);
  await click(sam, "Assign to me");
  await expectStatus(alex, "goes on without you");
  await sendAgentMessage(sam, "Ten percent");
  await expectEventually(() => chat.messages.map(({ text }) => text), ["I want a discount", "Ten percent"]);
  await chooseAction(sam, "Change the priority…");
  await click(sam, "+10 min");
  await click(sam, "Set");
  await chooseAction(sam, "Put back into the queue…");
  await click(sam, "Put back");
  await acceptOffer(alex, "Ada");
  await alex.page.locator(".event-group summary").last().click();
  await alex.page.getByRole("log").getByText("Priority: +10 min").waitFor();
});

test("a collaborator only advises, and a restricted agent loses a conversation with its assignment", async (t) => {
  const call = (method, request) => fixture.frontdesk.callAs("supervisor", method, request);
  const form = { kind: "FIRST_MESSAGE_KIND_FORM", customer: { email: "uma@customer.example" }, text: "It crashes" };
  const { conversationId } = await call("CreateConversation", form);
  const openAs = async (role, name) => {
    const document = JSON.stringify({ agents: [{ email: `${role}@demo.example`, name, role }] });
    const [login] = (await call("ApplyConfiguration", { document })).createdAccounts;
    const user = await fixture.openPage(t);
    await signInOnPage(user, { loginOf: () => login }, role, `${fixture.frontdesk.workspace}#/inbox/all`);
    await user.page.getByLabel("New password").fill("plum orchard in the rain");
    await user.page.keyboard.press("Enter");
    await user.page.locator(".workspace").waitFor();
    return user;
  };
  const findRow = ({ page }) => page.locator(".conversation-row", { hasText: "It crashes" });
  const cleo = await openAs("collaborator", "Cleo");
  const remy = await openAs("restricted_agent", "Remy");

  await findRow(cleo).click();
  await findComposer(cleo.page).fill("A known bug");
  await cleo.page.keyboard.press("Control+Enter");
  await cleo.page.getByRole("log").getByText("A known bug").waitFor();
  await expectGoodPage(cleo, "collaborator");
  assert.equal(await findRow(remy).count(), 0);

  const sam = await openAsSupervisor(t, conversationId);
  await click(sam, "Assignee: Unassigned");
  await sam.page.getByRole("option", { name: /Remy/ }).waitFor();
  assert.equal(await sam.page.getByRole("option", { name: /Cleo/ }).count(), 0);
  await sam.page.getByRole("option", { name: /Remy/ }).click();
  await findRow(remy).click();
  await remy.page.getByRole("log").getByText("A known bug").waitFor();
  await expectGoodPage(remy, "restricted-agent");

  await call("UnassignConversation", { conversationId });
  await findRow(remy).waitFor({ state: "detached" });
  await expectStatus(remy, "This conversation goes on without you. You see no new messages.");
});
