// An app's customer writes to a queue for messaging. The staff reads cards, data and quotes, answers
// with them, and corrects its replies.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openAdminPage, openQueueSettings, saveDraft, signInToAdmin } from "../support/admin.mjs";
import {
  expectEventually,
  expectGoodPage,
  expectMessages,
  expectOnlyRejection,
  retryUntilPassing,
  saveScreenshot,
} from "../support/browser.mjs";
import { waitForDevEmail } from "../support/dev-mailbox.mjs";
import { frontdesk } from "../support/fixture.mjs";
import { loseAnswers } from "../support/held-calls.mjs";
import { PICTURE, signJwt } from "../support/samples.mjs";
import { click, sendAgentMessage, sendByKey } from "../support/user-actions.mjs";
import {
  expectAccessibleAtAllSizes,
  findChatRow,
  findComposer,
  setUpWorkspaceFixture,
} from "../support/workspace-fixture.mjs";

const DESK = `
queues: [{ name: general, messaging: true }, { name: live }]
message_checks: [{ name: Payments, from: staff, words: [WhatsApp], explanation: Stay in the shop. }]
email: { sender_address: support@demo.example, unread_after: 1s, addresses: [{ address: support@demo.example }] }
`;
const fixture = setUpWorkspaceFixture(DESK);

let secret;

async function openConversation({ page }, id) {
  await page.goto(`${frontdesk.workspace}#/inbox/all/${id}`);
  await page.locator(`.message-line[data-conversation="${id}"]`).first().waitFor();
}

/** The agent has it open afterwards. */
async function startThread(t, name, draft, claims = {}) {
  secret ??= (await frontdesk.ctl("identity", "create-secret")).trim();
  const customer = frontdesk.connectVisitor(t, {
    identity: () => signJwt(secret, { sub: name, name, ...claims }),
  });
  const chat = await customer.start(draft);
  await openConversation(fixture.agent, chat.id);
  return { chat, customer };
}

const findLine = ({ page }, text) =>
  page.locator(".message-line", {
    has: page.locator(".message-bubble > .message-text", { hasText: text }),
  });
const findDialog = ({ page }) => page.getByRole("dialog");
const readTexts = (chat) => chat.messages.map(({ text }) => text);

async function startEdit(user, oldText, newText) {
  await click(findLine(user, oldText), "Edit this message");
  await findDialog(user).locator(".composer-field[contenteditable]").fill(newText);
}

test("a customer's card names its hosts and loads nothing, and the shop's has its picture", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  const requests = [];
  await page.route("https://*.example/**", (route) => {
    requests.push([route.request().url(), route.request().headers().referer]);
    return route.fulfill({ contentType: "image/png", body: PICTURE });
  });
  const createCard = (host, ...buttons) => ({
    kind: "cards",
    cards: [
      {
        title: "<b>Lamp</b>",
        price: "19,90 €",
        text: "Brass, **small**",
        imageUrl: `https://${host}/lamp.png`,
        url: `https://${host}/lamp`,
        buttons,
      },
    ],
  });
  const data = createCard("stranger.example", {
    label: "Sign in",
    url: "https://false.example/login",
  });
  const { chat } = await startThread(t, "Ida", { text: "Like this one?", data });
  await chat.send({
    text: "I offer 15 €",
    data: { kind: "shop.offer", json: '{"item":12345678901234567890}' },
  }).stored;
  await frontdesk.callAs("supervisor", "CreateMessage", {
    conversationId: chat.id,
    text: "We have this. Reserve it?",
    data: createCard(
      "shop.example",
      { label: "Buy", value: "buy" },
      { label: "Details", url: "https://shop.example/more" },
    ),
    choices: [
      { value: "yes", label: "Yes, please" },
      { value: "no", label: "No" },
    ],
  });

  const [ofCustomer, ofShop] = [0, 1].map((index) => page.locator(".message-card").nth(index));
  await ofShop.getByRole("link", { name: "<b>Lamp</b>" }).waitFor();
  await expectEventually(
    () => ofShop.locator("img").evaluate((picture) => picture.naturalWidth),
    1,
  );
  assert.deepEqual(requests, [["https://shop.example/lamp.png", undefined]]);
  assert.deepEqual(await ofCustomer.locator(".card-host").allInnerTexts(), [
    "stranger.example",
    "stranger.example",
    "false.example",
  ]);
  assert.equal(await ofShop.getByRole("button", { name: "Buy" }).isDisabled(), true);
  assert.equal(
    await page.locator(".message-card a:not([rel~=noreferrer][target=_blank])").count(),
    0,
  );
  assert.deepEqual(await page.locator(".question-choices li").allInnerTexts(), [
    "Yes, please",
    "No",
  ]);
  await click(agent, "Data: shop.offer");
  await page.getByText('{"item":12345678901234567890}').waitFor();
  await ofCustomer.scrollIntoViewIfNeeded();
  await saveScreenshot(page, "messaging-customer-card");

  await expectEventually(() => chat.messages.length, 3);
  await chat.answer("yes").stored;
  const offer = chat.messages[2];
  await chat.tap(offer, offer.data.cards[0].buttons[0]).stored;
  await expectMessages(page, [
    "Like this one?",
    "I offer 15 €",
    "We have this. Reserve it?",
    "Yes, please",
    "Buy",
  ]);
  await findLine(agent, "Buy")
    .getByRole("button", { name: "We have this. Reserve it? · <b>Lamp</b>" })
    .waitFor();
  await expectAccessibleAtAllSizes(agent, "messaging-cards");
  assert.deepEqual(agent.problems, []);
});

test("a quote survives a reload in the draft, and follows an edit and a removal", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  const { chat } = await startThread(t, "Jo", { text: "Size 38, please" });
  await click(findLine(agent, "Size 38"), "Quote this message");
  await page.locator(".composer-field:focus").waitFor();
  await page.reload();
  await page.locator(".composer .message-quote", { hasText: "Size 38" }).waitFor();
  await sendAgentMessage(agent, "That is in stock.");
  await expectEventually(() => chat.messages[1]?.quote?.text, "Size 38, please");
  assert.equal(await page.locator(".composer .message-quote").count(), 0);

  const [{ seq }] = chat.messages;
  chat.markRead();
  await chat.edit(seq, "Size 39, please").stored;
  const quote = findLine(agent, "in stock").locator(".message-quote");
  await quote.getByText("Size 39, please").waitFor();
  await page.getByText("The customer edited an earlier message").waitFor();
  await click(findLine(agent, "Size 39"), "Edited");
  await page.getByRole("list", { name: "Earlier versions" }).getByText("Size 38, please").waitFor();
  await expectGoodPage(agent, "messaging-quote");

  await chat.remove(seq).stored;
  for (const prepare of [() => {}, () => page.reload()]) {
    await prepare();
    await quote.getByText("A removed message").waitFor();
    const thread = await page.getByRole("log").textContent();
    assert.doesNotMatch(thread, /Size 3|Unknown event|edited/i);
    assert.equal(
      await page.locator(".notice-line", { hasText: "A message was removed" }).count(),
      1,
    );
  }
  assert.deepEqual(agent.problems, []);
});

test("a click on a quote loads the earlier messages, and goes there", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  const { chat } = await startThread(t, "Kai", { text: "The very first question" });
  const call = await frontdesk.createCaller("supervisor");
  const conversationId = chat.id;
  await expectEventually(() => chat.messages[0]?.status, "read");
  const quotedSeq = chat.messages[0].seq;
  await page.goto("about:blank");
  // The page loads only the end of a conversation with more than 200 events.
  for (let number = 0; number < 205; number += 1)
    await retryUntilPassing(() => call("CreateNote", { conversationId, text: `Note ${number}` }));
  const lastSeq = await chat.send({ text: "Any news?", quotedSeq }).stored;
  // The page takes the length from the list, which lags behind the conversation.
  await retryUntilPassing(async () => {
    const { conversations } = await call("ListConversations", {});
    assert.ok(conversations.find((one) => one.conversationId === chat.id).headSeq >= lastSeq);
  });
  await page.goto(`${frontdesk.workspace}#/inbox/all`);
  await findChatRow(page, "Kai").click();

  await click(agent, "An earlier message");

  const line = findLine(agent, "The very first question").and(page.locator(":focus"));
  await line.waitFor();
  const [box, view] = await Promise.all([
    line.boundingBox(),
    page.locator(".message-scroller").boundingBox(),
  ]);
  assert.ok(
    box.y >= view.y && box.y + box.height <= view.y + view.height,
    "it is not on the screen",
  );
});

test("an agent edits and removes a reply, and a colleague sees what it said", async (t) => {
  const { agent } = fixture;
  const { chat } = await startThread(t, "Lea", { text: "When does it ship?" });
  const sam = await fixture.openWorkspace(t, "supervisor");
  await openConversation(sam, chat.id);
  await sendAgentMessage(agent, "On Monday.");

  await startEdit(agent, "On Monday.", "On Tuesday.");
  agent.recordsNetworkErrors = false;
  const stopLosing = await loseAnswers(agent.page, "**/messages/*", "PATCH");
  await click(findDialog(agent), "Save");
  await findDialog(agent).getByRole("button", { name: "Use the text in a new reply" }).waitFor();
  await stopLosing();
  await expectGoodPage(agent, "messaging-edit");
  await click(findDialog(agent), "Save");
  await findDialog(agent).waitFor({ state: "detached" });
  agent.recordsNetworkErrors = true;

  await expectEventually(() => readTexts(chat), ["When does it ship?", "On Tuesday."]);
  await sam.page.reload();
  await click(findLine(sam, "On Tuesday."), "Edited");
  const versions = sam.page
    .getByRole("list", { name: "Earlier versions" })
    .locator(".message-text");
  await expectEventually(() => versions.allInnerTexts(), ["On Monday."]);
  assert.equal(await sam.page.getByRole("button", { name: "Edit this message" }).count(), 0);
  assert.equal(await agent.page.getByRole("button", { name: "Remove this message" }).count(), 1);

  await click(agent, "Remove this message");
  await click(findDialog(agent), "Remove");
  await expectEventually(() => readTexts(chat), ["When does it ship?", ""]);
  await expectMessages(sam.page, ["When does it ship?"]);
  assert.deepEqual([agent.problems, sam.problems], [[], []]);
});

test("an edit of a reply that a supervisor has removed meanwhile keeps its text", async (t) => {
  const { agent } = fixture;
  const { chat } = await startThread(t, "Mo", { text: "What does it cost?" });
  await sendAgentMessage(agent, "Ten euros.");
  await startEdit(agent, "Ten euros.", "Twelve euros.");
  await expectEventually(() => chat.messages.length, 2);
  await frontdesk.callAs("supervisor", "RemoveMessage", {
    conversationId: chat.id,
    seq: chat.messages[1].seq,
  });
  await agent.page.getByText("A message was removed").first().waitFor({ state: "attached" });

  await click(findDialog(agent), "Save");
  await click(findDialog(agent), "Use the text in a new reply");
  await sendByKey(agent.page);

  await expectEventually(() => readTexts(chat), ["What does it cost?", "", "Twelve euros."]);
  expectOnlyRejection(agent, 409);
});

test("a rejected reply or edit says why, and keeps its text and its quote", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  const { chat } = await startThread(t, "Lou", { text: "Where do I pay?" });
  await click(findLine(agent, "Where do I pay?"), "Quote this message");
  await sendAgentMessage(agent, "On WhatsApp.");
  await page.getByRole("log").getByText("Stay in the shop.").waitFor();
  await click(agent, "Edit");
  await findComposer(page).getByText("On WhatsApp.").waitFor();
  await sendAgentMessage(agent, "At the checkout.");
  await expectEventually(() => chat.messages[1]?.quote?.text, "Where do I pay?");

  await startEdit(agent, "At the checkout.", "Or on WhatsApp.");
  await click(findDialog(agent), "Save");

  await findDialog(agent).getByText("Stay in the shop.").waitFor();
  await findDialog(agent).getByText("Or on WhatsApp.").waitFor();
  await click(findDialog(agent), "Cancel");
  assert.deepEqual(readTexts(chat), ["Where do I pay?", "At the checkout."]);
  expectOnlyRejection(agent, 409);
});

test("only a supervisor sees a customer's report", async (t) => {
  const { agent } = fixture;
  const { chat } = await startThread(t, "Max", { text: "How do I pay?" });
  const sam = await fixture.openWorkspace(t, "supervisor");
  await openConversation(sam, chat.id);
  await sendAgentMessage(agent, "Pay me directly.");
  await expectEventually(() => chat.messages.length, 2);

  await chat.report({ comment: "<b>A fraud</b>", seq: chat.messages[1].seq }).stored;
  await chat.send("Goodbye").stored;

  const report = sam.page.locator(".notice-line", { hasText: "The customer reported" });
  await report.getByText("<b>A fraud</b>").waitFor();
  await report.getByRole("button", { name: "Pay me directly." }).waitFor();
  await expectGoodPage(sam, "messaging-report");
  await findLine(agent, "Goodbye").waitFor();
  assert.doesNotMatch(await agent.page.getByRole("log").textContent(), /reported|fraud|Unknown/);
});

test("the page says that an email keeps its text", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  const { customer } = await startThread(
    t,
    "Nia",
    { text: "Is it oak?" },
    { email: "nia@home.example", email_verified: true },
  );
  customer.close();
  await sendAgentMessage(agent, "It is beech.");
  await waitForDevEmail(frontdesk, "It is beech.");
  await click(findLine(agent, "It is beech."), "Edit this message");
  await findDialog(agent).getByText("That email keeps the old text.").waitFor();
  await click(findDialog(agent), "Cancel");

  const first = {
    customer: { email: "ole@home.example" },
    kind: "FIRST_MESSAGE_KIND_EMAIL",
    subject: "Your order",
    text: "It has shipped.",
  };
  const { conversationId } = await frontdesk.callAs("agent", "CreateConversation", first);
  await openConversation(agent, conversationId);
  await page.locator(".message-line").hover();
  await click(agent, "Cannot be changed");
  await page
    .locator(".toast", { hasText: "A message by email or in a messenger cannot be changed." })
    .waitFor();
  assert.equal(
    await page.getByRole("button", { name: /^(Edit|Remove|Quote) this message/ }).count(),
    0,
  );
});

test("an article goes out as a card, but never with a private note", async (t) => {
  const { agent } = fixture;
  const { page } = agent;
  const article = { language: "en", title: "Returns", body: "You can return it within 30 days." };
  await frontdesk.callAs("supervisor", "CreateArticle", { article: { texts: [article] } });
  const { chat } = await startThread(t, "Pia", { text: "Can I return it?" });
  await click(agent, "Private note");
  await findComposer(page).fill("She asks often.");
  await page.keyboard.press("Alt+c");
  await findDialog(agent).getByRole("combobox").fill("return");
  await findDialog(agent).getByRole("option", { name: "Returns" }).click();
  await page.getByText("This goes with your next reply to the customer.").waitFor();
  await sendByKey(page);
  await findLine(agent, "She asks often.").getByText("Private note").waitFor();

  await page.reload();
  await click(page.locator(".composer"), "Reply");
  await page.locator(".composer .message-card", { hasText: "Returns" }).waitFor();
  await sendByKey(page);

  await expectEventually(
    () => chat.messages[1]?.data?.cards.map(({ title, text }) => [title, text]),
    [["Returns", article.body]],
  );
  assert.match(await (await fetch(chat.messages[1].data.cards[0].url)).text(), /within 30 days/);
  assert.doesNotMatch(readTexts(chat).join(), /asks often/);
  await click(agent, "Edit this message");
  await findDialog(agent).locator(".composer-field[contenteditable]").fill("This explains it.");
  await click(findDialog(agent), "Save");
  await expectEventually(
    () => [chat.messages[1].data.caption, chat.messages[1].data.cards.length],
    ["This explains it.", 1],
  );
});

test("the details show the key, and an administrator sets messaging and the time for edits", async (t) => {
  const { agent } = fixture;
  const first = {
    customer: { externalId: "Quin" },
    kind: "FIRST_MESSAGE_KIND_WIDGET",
    key: "order:1001",
    text: "It is packed.",
  };
  const { conversationId } = await frontdesk.callAs("agent", "CreateConversation", first);
  await openConversation(agent, conversationId);
  await agent.page.locator(".properties").getByText("order:1001").waitFor();
  await agent.page.getByRole("button", { name: "Edit this message" }).waitFor();

  const owner = await fixture.openPage(t);
  t.after(() => frontdesk.apply(DESK));
  await signInToAdmin(owner, frontdesk);
  await openQueueSettings(owner, "live");
  const offerTimeout = owner.page.locator('[data-setting$="offer_timeout"]');
  await offerTimeout.waitFor();
  await owner.page.getByRole("switch", { name: "Messaging instead of live chat" }).click();
  await offerTimeout.waitFor({ state: "detached" });
  await expectGoodPage(owner, "messaging-queue");
  await openAdminPage(owner, "General");
  await owner.page.getByRole("spinbutton", { name: "Time to edit or remove a message" }).fill("0");
  await saveDraft(owner);

  const settings = await frontdesk.ctl("config", "get");
  assert.match(settings, /edit_within: 0s/);
  assert.equal(settings.match(/messaging: true/g).length, 2);
  await agent.page.reload();
  await findLine(agent, "It is packed.")
    .getByRole("button", { name: "Quote this message" })
    .waitFor();
  assert.equal(
    await agent.page.getByRole("button", { name: /^(Edit|Remove) this message/ }).count(),
    0,
  );
});
