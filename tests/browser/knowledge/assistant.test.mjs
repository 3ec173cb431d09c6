// From an empty site with every template to an assistant that answers. Each test continues where the
// previous one ends.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { text as readText } from "node:stream/consumers";
import { test } from "node:test";
import { verifyWebhook } from "@frontdesk/client/webhooks";
import { switchOnEveryTemplate } from "../support/admin.mjs";
import { expectAccessible, retryUntilPassing } from "../support/browser.mjs";
import { waitForDevEmail } from "../support/dev-mailbox.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { signJwt } from "../support/samples.mjs";
import { acceptOffer, chooseInAccountMenu, click, openFeature, openWidget, setStatusOnline, signIn } from "../support/user-actions.mjs";
import { startChat } from "../support/widget-fixture.mjs";

const ANSWER = "We wrap every gift for 3 EUR.";

let sam;
let ada;
let dan;

setUpFixture(async (openUsers) => {
  [sam, ada, dan] = await openUsers(3);
  await signIn(sam, frontdesk, "supervisor", "#/settings");
  await switchOnEveryTemplate(sam);
});

const expectInThread = ({ page }, text) => page.getByRole("log").getByText(text).first().waitFor();

test("Sam writes an article and clicks once, and the assistant offers it to Ada", async () => {
  await openFeature(sam, "Articles");
  await click(sam, "Switch on");
  await sam.page.getByText("The assistant is on.").waitFor();
  await sam.page.getByRole("button", { name: "New article" }).first().click();
  await sam.page.getByRole("textbox", { name: "Title", exact: true }).fill("Gift wrapping");
  await sam.page.getByRole("textbox", { name: "Text", exact: true }).fill(`${ANSWER}\n\nThe paper is blue.`);
  await click(sam, "Publish");
  await sam.page.waitForURL(/articles\/edit/);

  await openWidget(ada, frontdesk.demo);
  await ada.page.getByText("Our assistant answers common questions").waitFor();
  await startChat(ada.page, "Gift wrapping?");
  await expectInThread(ada, "I found this in our help articles:");
  await expectInThread(ada, ANSWER);
  await expectAccessible(ada);
  await ada.page.getByRole("link", { name: "Gift wrapping" }).click();
  await ada.page.getByText("The paper is blue.").last().waitFor();
  await click(ada, "Back");
  await click(ada, "Yes, thanks");
  await expectInThread(ada, "Glad I could help.");
});

test("a question without an article rings Sam", async () => {
  await setStatusOnline(sam);
  await click(ada, "New chat");
  await startChat(ada.page, "Zloty, quickly");
  await expectInThread(ada, "I am passing your question on to our team.");
  await acceptOffer(sam, "Zloty, quickly");
  await expectInThread(ada, "Sam joined");
  assert.deepEqual([...sam.problems, ...ada.problems], []);
});

test("a form gets only a sure answer, once email is on, and close articles become Sam's draft", async () => {
  const submit = async (email, text) => {
    const form = { kind: "FIRST_MESSAGE_KIND_FORM", customer: { email }, text };
    return (await frontdesk.callAs("supervisor", "CreateConversation", form)).conversationId;
  };
  const listEvents = async (conversationId) => (await frontdesk.callAs("supervisor", "ListEvents", { conversationId })).events;
  for (const [title, body] of [["Returning a red kettle", "Use the red label."], ["Returning a tan kettle", "Use the tan label."]]) {
    await frontdesk.callAs("supervisor", "CreateArticle", { article: { texts: [{ language: "en", title, body }] } });
  }
  const whileOff = await listEvents(await submit("amy@customer.example", "Gift wrapping?"));
  assert.ok(!whileOff.some((event) => event.assistantAsked));

  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document: "assistant: { enabled: true, answers_email: true, answers_without_proof: true }" });
  await submit("bob@customer.example", "Gift wrapping?");
  await waitForDevEmail(frontdesk, ANSWER);

  const unclear = await submit("cleo@customer.example", "Returning a kettle?");
  await sam.page.goto(`${frontdesk.workspace}#/inbox/unassigned/${unclear}`);
  await click(sam, "Suggested reply");
  const draft = sam.page.getByRole("region", { name: "Suggested reply" });
  await click(draft, "Returning a tan kettle");
  assert.doesNotMatch(JSON.stringify(await listEvents(unclear)), /Returning a (red|tan)/);
});

test("offered titles stay in the history after a click", async () => {
  await openWidget(dan, frontdesk.demo);
  await startChat(dan.page, "Returning a kettle?");
  await click(dan.page.locator(".message-scroller"), "Returning a red kettle");
  await expectInThread(dan, "Use the red label.");
  await expectInThread(dan, "• Returning a tan kettle");
  await click(dan, "Yes, thanks");
});

test("an action needs a signed-in customer, its failure calls a person, and Sam approves a write", async (t) => {
  const requests = [];
  let status = 200;
  const shop = createServer(async (request, response) => {
    requests.push({ headers: request.headers, body: await readText(request) });
    response.writeHead(status, { connection: "close" }).end('{"number": 1042}');
  });
  await once(shop.listen(0, "127.0.0.1"), "listening");
  t.after(() => shop.close());
  const url = `http://127.0.0.1:${shop.address().port}/orders`;
  const texts = [{ language: "en", title: "Where is my order?", body: "See your account." }];
  await frontdesk.callAs("supervisor", "CreateArticle", { article: { texts } });
  const document = `webhooks: [{ name: shop, url: "${url}", only_from_rules: true }]
actions: [{ name: find-order, webhook: shop, examples: ["Where is my order?"], kind: read, answer: { en: "{number} left." } }]`;
  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document });
  const secret = (await frontdesk.ctl("webhooks", "create-secret", "shop")).trim();
  const email = "ada@customer.example";
  const identitySecret = (await frontdesk.ctl("identity", "create-secret")).trim();
  const jwtOf = (sub) => signJwt(identitySecret, { sub, email, email_verified: true });
  const askForOrder = async (identity, answer) => {
    const chat = await frontdesk.connectVisitor(t, { identity }).start({ text: "Where is my order?", attributes: { email } });
    await retryUntilPassing(() => assert.match(chat.messages.slice(1).map(({ text }) => text).join(), answer));
    return chat;
  };
  await askForOrder(undefined, /^See your account.*Did that help/s);
  await askForOrder(() => jwtOf("4711"), /^1042 left/);
  assert.deepEqual(requests.map(({ body }) => JSON.parse(body).customer), [{ externalId: "4711", email, channel: null, address: null }]);
  assert.ok(await verifyWebhook(secret, requests[0].headers, requests[0].body));
  status = 500;
  await askForOrder(() => jwtOf("4712"), /on to our team/);
  const { entries } = await frontdesk.callAs("supervisor", "GetHealth", {});
  assert.match(entries.find(({ kind }) => kind === "action").error, /500/);

  status = 200;
  const write = "{ name: find-order, webhook: shop, examples: ['Where is my order?'], kind: approved_write, confirmation: { en: Sure? } }";
  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document: `actions: [${write}]` });
  const chat = await askForOrder(() => jwtOf("4713"), /Sure/);
  chat.answer("confirm");
  await retryUntilPassing(() => assert.match(chat.messages.at(-1).text, /must approve/));
  await frontdesk.callAs("supervisor", "PickConversation", { conversationId: chat.id });
  await sam.page.goto(`${frontdesk.workspace}#/inbox/mine/${chat.id}`);
  assert.equal(requests.length, 2);
  await click(sam, "Approve");
  await expectInThread(sam, "That is done.");
});

test("out of hours the assistant still replies, and the hand-over follows the opening hours", async (t) => {
  // An agent who is online gets chats at any hour.
  await chooseInAccountMenu(sam, "Away");
  await sam.page.locator(".status-button", { hasText: "Away" }).waitFor();
  const day = ["wed", "thu", "fri", "sat", "sun", "mon", "tue"][new Date().getUTCDay()];
  await frontdesk.apply(`
assistant: { enabled: true }
calendars: [{ name: office, zone: UTC, week: { ${day}: ["12:00-13:00"] } }]
queues: [{ name: general, hours: office }]
`);
  const chat = await frontdesk.connectVisitor(t).start({ text: "Gift wrapping?" });
  await retryUntilPassing(() => assert.ok(chat.state.question));
  chat.answer("person");
  await retryUntilPassing(() => assert.equal(chat.state.contactRequest?.reason, "UNSERVED_REASON_OUT_OF_HOURS"));
});
