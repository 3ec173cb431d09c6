// A visitor writes at night and closes the browser. The agent answers, the visitor replies by email,
// and the agent sees a linked conversation. The staff gets its links by email too.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { openAdminPage, saveDraft, signInToAdmin } from "../support/admin.mjs";
import {
  expectAccessible,
  expectGoodPage,
  findAccessibilityProblems,
  retryUntilPassing,
  saveScreenshot,
} from "../support/browser.mjs";
import { waitForDevEmail } from "../support/dev-mailbox.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import {
  click,
  openWidget,
  pickConversation,
  sendAgentMessage,
  signInAndGoOnline,
  submitStartForm,
} from "../support/user-actions.mjs";

const DAY_MS = 86_400_000;
const WEEKDAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

let visitor;
let reader;
let agent;
let owner;

setUpFixture(async (openUsers) => {
  [visitor, reader, agent, owner] = await openUsers(4);
  const day = WEEKDAYS[new Date(Date.now() + 2 * DAY_MS).getUTCDay()];
  await frontdesk.apply(`
calendars: [{ name: office, zone: UTC, week: { ${day}: ["12:00-13:00"] } }]
queues: [{ name: general, hours: office }]
email:
  sender_address: support@demo.example
  unread_after: 1s
  addresses: [{ address: support@demo.example }]
`);
});

/** Opens the email that contains the text, and returns its frame. */
async function openEmail(text) {
  await reader.page.goto((await waitForDevEmail(frontdesk, text)).url);
  const email = reader.page.frameLocator("iframe");
  await email.getByText(text).first().waitFor();
  return email;
}

test("the visitor leaves an address at night and closes the browser", async () => {
  await openWidget(visitor, frontdesk.demo);
  await visitor.page.getByRole("link", { name: /mailbox/ }).waitFor();
  await submitStartForm(visitor, "Emmy", "My invoice is wrong");
  const form = visitor.page.getByRole("form", { name: "Where can we reach you?" });
  await form.getByLabel("Email address").fill("emmy@customer.example");
  await form.getByRole("button", { name: "Send" }).click();
  await visitor.page.getByText("emmy@customer.example").first().waitFor();
  await visitor.context.close();
});

test("the agent's answer arrives as an email", async () => {
  await signInAndGoOnline(agent, frontdesk, "agent");
  await pickConversation(agent, "My invoice is wrong");
  await sendAgentMessage(agent, "Good morning, Emmy. Which order is it?");
  await openEmail("Which order is it?");
  await saveScreenshot(reader.page, "mailbox-answer");
  // The frame of an email may run no script, so axe cannot look into it.
  assert.deepEqual(await findAccessibilityProblems(reader.page, { iframes: false }), []);
});

test("the reply by email continues in a linked conversation", async () => {
  await reader.page.getByLabel("Reply as emmy@customer.example").fill("It is order 4711.");
  await click(reader, "Reply");
  await reader.page.getByRole("status").getByText("has received your email").waitFor();
  const log = agent.page.getByRole("log");
  await log.getByText("It is order 4711.", { exact: true }).waitFor();
  await saveScreenshot(agent.page, "workspace-linked");
  await agent.page.getByRole("link", { name: "Reply there" }).click();
  await agent.page.locator("#reply-destination", { hasText: /^To emmy/i }).waitFor();
  await log.getByText("My invoice is wrong").first().waitFor();
  await sendAgentMessage(agent, "I have corrected it.");
  await openEmail("I have corrected it.");
  await reader.page.getByRole("heading", { name: /^Re: Your conversation/ }).waitFor();
  await saveScreenshot(agent.page, "workspace-conversation-by-email");
});

test("the link in the email opens the conversation", async () => {
  const email = await openEmail("I have corrected it.");
  const opening = reader.context.waitForEvent("page");
  await email.getByRole("link", { name: "Open the conversation" }).click();
  const portal = await opening;
  await portal.getByRole("log").getByText("It is order 4711.").waitFor();
  await portal.close();
});

test("a new email starts a conversation", async () => {
  await reader.page.getByRole("link", { name: "New email" }).click();
  await reader.page.getByLabel("Subject").fill("Sizes");
  await reader.page.getByLabel("Text").fill("Do you have the coat in M?");
  await saveScreenshot(reader.page, "mailbox-new-email");
  await click(reader, "Send");
  await pickConversation(agent, "Do you have the coat in M?");
});

test("an email that the agent has written first comes back unread", async () => {
  const { page } = agent;
  const customer = { name: "Ida", email: "ida@customer.example" };
  const first = { customer, kind: "FIRST_MESSAGE_KIND_EMAIL", subject: "Your order", text: "Is blue fine?" };
  const { conversationId } = await frontdesk.callAs("agent", "CreateConversation", first);
  await openEmail("Is blue fine?");
  await saveScreenshot(reader.page, "mailbox-written-first");
  await reader.page.getByLabel("Reply as ida@customer.example").fill("Green, please.");
  await click(reader, "Reply");
  await page.getByRole("link", { name: /^Mine/ }).click();
  await page.locator(".conversation-row[data-unread=true]", { hasText: /Ida.*Green, please/ }).click();
  await page.getByRole("log").getByText("Is blue fine?").waitFor();
  assert.equal(await page.locator(".offer").count(), 0);

  await page.getByRole("textbox", { name: "Reply", exact: true }).fill("Green it is.");
  await frontdesk.callAs("supervisor", "CreateNote", { conversationId, text: "One is left." });
  await click(agent, "Send");
  await click(agent, "Send anyway");
  await openEmail("Green it is.");
  await reader.page.getByRole("heading", { name: "Re: Your order" }).waitFor();
});

test("the agent unfolds a quotation, gets the original, and replies to all", async () => {
  const { page } = agent;
  const key = (await frontdesk.ctl("bots", "create", "Email", "--scope", "email")).trim();
  const headers = { authorization: `Bearer ${key}`, "content-type": "message/rfc822" };
  const samples = new URL("../../server/channels/email/samples/", import.meta.url);
  const post = async (name) => {
    const email = await readFile(new URL(`${name}.eml`, samples), "utf8");
    const body = email.replace("support@example.com", "support@demo.example");
    await fetch(new URL("/v1/email", frontdesk.workspace), { method: "POST", headers, body });
  };
  await post("null-sender-from-postfix");
  await post("form-with-reply-to");
  await pickConversation(agent, "Do you ship to Malta?");
  await page.getByRole("log").getByText("can list it as a trusted relay").waitFor();
  await post("first-mail");
  await pickConversation(agent, "The lamp that I ordered");
  const downloading = page.waitForEvent("download");
  await click(agent, "Original");
  assert.match(await readFile(await (await downloading).path(), "utf8"), /^From: Mara Quill/);
  await click(agent, "Reply to all");
  const copy = page.getByRole("button", { name: "Remove ivo.brandt@example.com from Cc" });
  await copy.waitFor();
  await sendAgentMessage(agent, "Which colour do you want?");
  await page.locator("[data-ours=true] .email-head", { hasText: "Cc: ivo.brandt@example.com" }).waitFor();
  await post("answers-inside-outlook-quote");
  await click(agent, "Quoted text");
  await page.getByRole("log").getByText("A new lamp.").waitFor();
  await page.locator("#reply-destination", { hasText: "+1" }).waitFor();
  await post("reply-from-cc");
  await page.getByRole("textbox", { name: "Reply", exact: true }).click();
  await copy.click();
  await page.getByText("Your reply leaves out ivo.brandt@example.com").waitFor();
  await expectAccessible(agent);
});

test("the customer waits again after a failed reply, in the list and in the open thread", async () => {
  const { page } = agent;
  const form = await frontdesk.callAs("supervisor", "CreateConversation", {
    kind: "FIRST_MESSAGE_KIND_FORM",
    customer: { name: "Noa Lindqvist", email: "noa@customer.example" },
    text: "Is the red vase in stock?",
  });
  const { conversationId } = form;
  const readListedWait = async () => {
    const { conversations } = await frontdesk.callAs("supervisor", "ListConversations", {});
    return conversations.find((one) => one.conversationId === conversationId).waitingSince;
  };
  await pickConversation(agent, "Is the red vase in stock?");
  await page.getByRole("link", { name: /^Mine/ }).click();
  // The row of an open thread shows the state that came with the thread's events.
  const row = page.locator(".conversation-row", { hasText: "Noa Lindqvist" });
  await row.click();
  await page.getByRole("log").getByText("Is the red vase in stock?").first().waitFor();
  const hourglass = row.getByRole("img", { name: "Waiting for an answer" });
  await hourglass.waitFor();
  const askedAt = await readListedWait();
  assert.ok(askedAt);

  await sendAgentMessage(agent, "I will look in the storeroom.");
  await openEmail("I will look in the storeroom.");
  await hourglass.waitFor({ state: "detached" });
  await retryUntilPassing(async () => assert.equal(await readListedWait(), undefined));

  const removeAddresses = [{ address: "noa@customer.example" }];
  await frontdesk.callAs("supervisor", "UpdateCustomer", { customerId: form.visitor.id, conversationId, removeAddresses });
  await sendAgentMessage(agent, "Two red vases are left.");
  await page.getByRole("button", { name: "Send again" }).waitFor();

  await hourglass.waitFor();
  // The first reply has arrived, so the new wait does not count from the question.
  await retryUntilPassing(async () => assert.ok(Date.parse(await readListedWait()) > Date.parse(askedAt)));
  // A later event must not make the open thread disagree with the list.
  await frontdesk.callAs("supervisor", "CreateNote", { conversationId, text: "I will ask for another address." });
  await page.getByRole("log").getByText("I will ask for another address.").waitFor();
  assert.equal(await hourglass.count(), 1);
});

test("a reply that could not leave is sent again to the corrected address", async () => {
  const form = await frontdesk.callAs("supervisor", "CreateConversation", {
    kind: "FIRST_MESSAGE_KIND_FORM",
    customer: { email: "mara@exmaple.org" },
    text: "Has my lamp left?",
  });
  await pickConversation(agent, "Has my lamp left?");
  const edit = (field, address) =>
    frontdesk.callAs("supervisor", "UpdateCustomer", {
      customerId: form.visitor.id,
      conversationId: form.conversationId,
      [field]: [{ address }],
    });
  await edit("removeAddresses", "mara@exmaple.org");
  await sendAgentMessage(agent, "The blue lamp is on its way.");
  const button = agent.page.getByRole("button", { name: "Send again" });
  await button.waitFor();
  const reason = agent.page.locator(".notice-line[data-alarm=true] small").first();
  assert.equal(await reason.evaluate((one) => getComputedStyle(one).display), "block", "a reason has its own line");

  await edit("addAddresses", "mara@example.org");
  await agent.page.locator("#reply-destination").getByText("mara@example.org").waitFor();
  await button.click();

  await openEmail("The blue lamp");
  await button.waitFor({ state: "detached" });
});

test("a forgotten password is replaced through an email", async () => {
  const { page } = owner;
  await page.goto(frontdesk.workspace);
  await page.getByLabel("Email").fill("agent@demo.example");
  await click(owner, "Forgot password?");
  await click(owner, "Send link");
  await page.getByText("If an account has this address").waitFor();
  await expectGoodPage(owner, "forgot-password");
  const link = (await openEmail("valid for 24 hours")).getByRole("link");
  await saveScreenshot(reader.page, "mailbox-password");
  const url = await link.getAttribute("href");
  await reader.page.goto(url);
  await reader.page.getByLabel("New password").waitFor();
});

test("the owner changes the sender, adds a template and sends a test email", async () => {
  const { page } = owner;
  await page.reload();
  await signInToAdmin(owner, frontdesk);
  await openAdminPage(owner, "Email");
  await page.getByLabel("Sender name").fill("Harbour & Pine");
  await click(owner, "Add a template");
  await page.getByRole("dialog").getByLabel("Name").fill("Come back");
  await page.getByRole("dialog").getByRole("button", { name: "Add", exact: true }).click();
  await page.getByRole("textbox", { name: "Subject" }).fill("We miss you, {name}");
  await page.getByRole("textbox", { name: "Text", exact: true }).fill("The new coats are here.");
  await saveDraft(owner);
  assert.match(await frontdesk.ctl("config", "get"), /come-back:/);
  await page.getByLabel("Send a test email to").fill("sam@shop.example");
  await click(owner, "Send test email");
  await page.getByText("The email to sam@shop.example is on its way.").waitFor();
  await page.setViewportSize({ width: 1280, height: 1400 });
  await expectGoodPage(owner, "admin-email");
  await openEmail("Your email settings work");
  await reader.page.getByText("From Harbour & Pine <support@demo.example>").waitFor();
});

test("the owner reads an email that was kept out", async () => {
  await openAdminPage(owner, "Spam");
  await owner.page.getByText("Delivery report").click();
  await owner.page.getByText("does not exist").waitFor();
  await expectAccessible(owner);
});

test("the owner moves a filtered email to the inbox", async () => {
  await owner.page.evaluate(() => location.assign("#/inbox/all"));
  await click(owner, "Filtered emails");
  const dialog = owner.page.getByRole("dialog");
  await dialog.getByText("Delivery report").click();
  await expectGoodPage(owner, "inbox-filtered");
  await click(owner, "Move to the inbox");
  await dialog.waitFor({ state: "hidden" });
  await owner.page.getByText("The email is in the inbox.").waitFor();
});

test("the owner emails an invitation", async () => {
  await owner.page.evaluate(() => location.assign("#/settings/email"));
  await openAdminPage(owner, "Team members");
  await click(owner, "Invite a colleague");
  await owner.page.getByLabel("Email").fill("kim@shop.example");
  await owner.page.getByLabel("Name").fill("Kim");
  await click(owner, "Create invitation");
  await click(owner, "Send by email");
  await owner.page.getByText("The email to kim@shop.example is on its way.").waitFor();
  await saveScreenshot(owner.page, "people-link-emailed");
  await openEmail("You are invited");
});

test("no page had an error", () => {
  // The browser reports that the test's own script may not run in the frame of an email.
  const isUnexpected = (problem) => !problem.startsWith("Blocked script execution");
  for (const { problems } of [visitor, reader, agent, owner])
    assert.deepEqual(problems.filter(isUnexpected), []);
});
