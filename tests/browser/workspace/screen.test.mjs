// The rules of the conversation screen: the thread has the room, it opens at the question, and the
// normal case is silent.

import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { test } from "node:test";
import { expectEventually, expectGoodPage, saveScreenshot } from "../support/browser.mjs";
import { click, setStatusOnline } from "../support/user-actions.mjs";
import { findComposer, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const LAPTOP = { width: 1366, height: 650 };
const PHONE = { width: 390, height: 664 };
const PHONE_WITH_KEYBOARD = { width: 390, height: 340 };
const MIN_THREAD_SHARE = 0.6;
const LINE_HEIGHT_PX = 21;
const MAX_MENU_ITEMS = 11;
/** The type of the list of notices requires a text here for each of them. */
const NOTICE_TEXTS = new URL("../../../services/web/src/workspace/conversations/thread/notices/texts/", import.meta.url);
const ADDRESS = "katharina.oberhauser@lindenhof-hotels-and-resorts.example";
const LONG_TEXT = "We open the breakfast room on Friday.\n\n".repeat(40);

const fixture = setUpWorkspaceFixture(`
queues: [{ name: general }, { name: sales }]
email: { sender_address: support@demo.example, addresses: [{ address: support@demo.example }] }
`);

let emailKey;
let emailCount = 0;

async function postEmail(headers, text) {
  emailKey ??= (await fixture.frontdesk.ctl("bots", "create", "Email", "--scope", "email")).trim();
  const id = `<${++emailCount}@customer.example>`;
  const answer = await fetch(new URL("/v1/email", fixture.frontdesk.workspace), {
    method: "POST",
    headers: { authorization: `Bearer ${emailKey}`, "content-type": "message/rfc822" },
    body: ["To: support@demo.example", `Message-ID: ${id}`, ...headers, "", text].join("\r\n"),
  });
  return { id, ...(await answer.json()) };
}

async function openConversation({ conversationId }, size) {
  const { page } = fixture.agent;
  await page.setViewportSize(size);
  await page.goto(`${fixture.frontdesk.workspace}#/inbox/all/${conversationId}`);
  await page.locator(".email-card").first().waitFor();
  return page;
}

/** An answered email, and two more that wait. The last one has a Cc. */
let thread;

test("a long thread opens at the oldest unanswered email, and the earlier ones are folded", async () => {
  const from = [`From: Katharina <${ADDRESS}>`, "Subject: Two of the six teapots of order 10482 arrived broken"];
  const first = await postEmail(from, `They are broken.\n\n${LONG_TEXT}`);
  const { conversationId } = first;
  await fixture.frontdesk.callAs("supervisor", "CreateMessage", { conversationId, text: "We send **new** ones." });
  await postEmail([...from, `In-Reply-To: ${first.id}`], `The colour is wrong.\n\n${LONG_TEXT}`);
  thread = await postEmail([...from, `In-Reply-To: ${first.id}`, "Cc: tom@hotels.example"], `Any news?\n\n${LONG_TEXT}`);
  await postEmail([from[0], "Subject: Invoice"], "Please send it again.");

  for (const size of [LAPTOP, PHONE]) {
    const page = await openConversation(thread, size);
    const question = page.locator(".email-card", { hasText: "The colour is wrong." });
    const isOnTop = async () => {
      const [view, card] = [await page.locator(".message-scroller").boundingBox(), await question.boundingBox()];
      return card.y >= view.y && card.y < view.y + LINE_HEIGHT_PX;
    };
    await expectEventually(isOnTop, true);
  }

  const { page } = fixture.agent;
  assert.equal(await page.locator(".email-head[aria-expanded=false]").count(), 2);
  await page.getByRole("button", { name: /We send new ones/ }).click();
  await page.locator(".email-body strong", { hasText: "new" }).waitFor();
});

/** Runs in the page. Shows each text as the notice, beside a chip for each notice that exists. */
function measureWithEachNotice({ notices, actions, filler }) {
  const pane = document.querySelector(".conversation-pane");
  const line = pane.querySelector(".conversation-status > .conversation-notice");
  const [button, chip] = [line.querySelector("button"), pane.querySelector(".notice-chip")];
  const added = [button.cloneNode(true), ...notices.map(() => chip.cloneNode(true))];
  button.after(added[0]);
  chip.after(...added.slice(1));
  const write = (element, text) => (element.firstChild.data = text.replace(/\{\w+\}/g, filler));
  for (const [index, label] of line.querySelectorAll("button > span").entries()) write(label, actions[index]);
  const banner = document.querySelector(".banners > .callout > div");
  if (banner) write(banner, `${filler} `.repeat(20));

  const measures = notices.map(([name, text]) => {
    write(line.querySelector(".notice-text"), text);
    const share = pane.querySelector(".message-scroller").clientHeight / innerHeight;
    return { name, share, isTooWide: pane.scrollWidth > pane.clientWidth };
  });
  for (const element of added) element.remove();
  return measures;
}

async function expectRoomWithEachNotice(page) {
  for (const file of await readdir(NOTICE_TEXTS)) {
    const texts = Object.entries(JSON.parse(await readFile(new URL(file, NOTICE_TEXTS), "utf8")));
    const notices = texts.filter(([name]) => !name.includes("."));
    const actions = texts.flatMap(([name, text]) => (name.startsWith("action.") ? text : []));
    actions.sort((a, b) => b.length - a.length);

    const measures = await page.evaluate(measureWithEachNotice, { notices, actions, filler: ADDRESS });

    assert.ok(measures.length > 0);
    const failures = measures.filter(({ share, isTooWide }) => share < MIN_THREAD_SHARE || isTooWide);
    assert.deepEqual(failures, [], `${file} at ${page.viewportSize().width} px`);
  }
}

test("the thread keeps 60 % of the window with every notice, in every language", async () => {
  for (const size of [LAPTOP, PHONE]) {
    const page = await openConversation(thread, size);
    await page.reload();
    await page.getByText("Your reply leaves out tom@hotels.example").waitFor();
    await page.getByRole("button", { name: "Another open conversation" }).waitFor();
    await page.locator(".banners > .callout").waitFor();
    await expectGoodPage(fixture.agent, `screen-notices-${size.width}`);

    await expectRoomWithEachNotice(page);
  }
});

test("with a phone's keyboard open, the field and three lines of the thread show", async () => {
  const page = await openConversation(thread, PHONE);
  await page.reload();
  await page.getByText("Your reply leaves out").waitFor();
  assert.ok((await page.locator(".composer").boundingBox()).height < 3 * LINE_HEIGHT_PX, "the composer is one line");

  await findComposer(page).fill(LONG_TEXT);
  await page.setViewportSize(PHONE_WITH_KEYBOARD);

  const field = await findComposer(page).boundingBox();
  assert.ok(field.y + field.height <= PHONE_WITH_KEYBOARD.height);
  assert.ok((await page.locator(".message-scroller").boundingBox()).height >= 3 * LINE_HEIGHT_PX);

  await findComposer(page).fill("");
  await findComposer(page).press("Escape");
  await page.locator(".composer[data-open=false]").waitFor();
});

test("several offers leave room for the list and the thread, also above a phone's keyboard", async (t) => {
  const page = await openConversation(thread, LAPTOP);
  await setStatusOnline(fixture.agent);
  const chats = await Promise.all(["Eve", "Finn", "Gus"].map((name) => fixture.startChat(t, name, LONG_TEXT)));
  await expectEventually(() => page.locator(".offer").count(), chats.length);

  await saveScreenshot(page, "screen-offers-laptop");
  assert.ok((await page.locator(".offer").last().boundingBox()).y > (2 / 3) * LAPTOP.height);

  await page.setViewportSize(PHONE);
  await saveScreenshot(page, "screen-offers-phone");
  await expectRoomWithEachNotice(page);

  await findComposer(page).click();
  await page.setViewportSize(PHONE_WITH_KEYBOARD);
  const accept = await page.getByRole("button", { name: "Accept" }).first().boundingBox();

  await saveScreenshot(page, "screen-offer-keyboard");
  assert.ok(accept.y + accept.height <= (await page.locator(".conversation-pane").boundingBox()).y);
  assert.ok((await page.locator(".message-scroller").boundingBox()).height >= 3 * LINE_HEIGHT_PX);

  await Promise.all(chats.map((chat) => chat.resolve().stored));
  await findComposer(page).press("Escape");
});

test("a reply to all takes the copies of a merged email, and they leave the thread half of a phone", async () => {
  const from = "From: maria@customer.example";
  const copies = Array.from({ length: 12 }, (_, index) => `colleague${index}@customer.example`);
  const first = await postEmail([from, "Subject: Lamp"], "It is broken.");
  const second = await postEmail([from, "Subject: Lamp again", `Cc: ${copies.join(", ")}`], "Any news?");
  // The page reads the customer's list once, when it opens, and lists follow a moment after the email.
  const listAll = async () => (await fixture.frontdesk.callAs("supervisor", "ListConversations", {})).conversations;
  await expectEventually(async () => (await listAll())?.some((one) => one.conversationId === second.conversationId), true);
  const page = await openConversation(first, LAPTOP);
  // An agent who is not online sees a hint about that, which takes room from the thread.
  await setStatusOnline(fixture.agent);
  await page.setViewportSize(PHONE);

  await click(page, "Another open conversation");
  await saveScreenshot(page, "screen-merge-offer");
  await click(page, "Merge");
  await click(page, "Reply to all");

  await page.locator(".address-line").getByText(copies.at(-1)).waitFor();
  await saveScreenshot(page, "screen-many-copies");
  assert.ok((await page.locator(".message-scroller").boundingBox()).height >= PHONE.height / 2);

  const email = page.locator(".email-card", { hasText: "Any news?" });
  assert.doesNotMatch(await email.innerText(), /colleague1@/);
  await email.getByText(`Cc: ${copies[0]} +11`).click();
  assert.ok((await email.innerText()).includes(copies.slice(1).join(", ")));
  await saveScreenshot(page, "screen-many-copies-unfolded");
});

test("an ordinary email has no label, each fact shows once, and the menu is short", async () => {
  const page = await openConversation(thread, LAPTOP);
  const address = page.locator(".customer-column .address-words");
  await address.waitFor();

  const screen = page.locator(".inbox-detail");
  assert.equal((await screen.textContent()).split(ADDRESS).length - 1, 1);
  assert.equal(await page.locator(".verification-mark, .email-warnings").count(), 0);
  const heights = await address.locator(".truncated").evaluateAll((words) => words.map((one) => one.offsetHeight));
  assert.ok(Math.max(...heights) <= LINE_HEIGHT_PX, "no word of the address is broken");

  await click(screen, "More actions");
  await page.getByRole("menuitem", { name: "All actions" }).waitFor();
  assert.ok((await page.getByRole("menuitem").count()) <= MAX_MENU_ITEMS);
  await page.keyboard.press("Escape");
});

test("on a slow network, Send waits for the recipients and no markup shows", async () => {
  const { page } = fixture.agent;
  const html = "<table><tr><th>Item<th>Colour<tr><td>Teapot<td><s>green</s></table>";
  const email = await postEmail(["From: ida@customer.example", "Content-Type: text/html"], html);
  await fixture.frontdesk.callAs("supervisor", "CreateNote", { conversationId: email.conversationId, text: "**Blue**" });
  let arrive;
  const arrival = new Promise((resolve) => (arrive = resolve));
  await page.route(/readers|emailFrame|marked|markdown-lexer/i, (route) => arrival.then(() => route.continue()));
  await openConversation(email, LAPTOP);
  await page.reload();

  await page.locator(".email-placeholder").waitFor();
  await findComposer(page).fill("Blue it is.");
  await findComposer(page).press("Control+Enter");
  assert.ok(await page.locator(".send-button").isDisabled());
  assert.doesNotMatch(await page.getByRole("log").innerText(), /[|~*]|Blue it is/);

  arrive();
  await page.locator(".send-button:enabled").waitFor();
  await page.frameLocator(".email-frame iframe").getByText("Teapot").waitFor();
  await page.getByRole("log").locator("strong", { hasText: "Blue" }).waitFor();
});

test("a moved email gives way to the next one, which the toast does not cover, and Undo brings it back", async () => {
  const email = await postEmail(["From: max@customer.example", "Subject: Wholesale"], "What do 50 kg cost?");
  const page = await openConversation(email, LAPTOP);
  await page.getByRole("heading", { name: "Wholesale" }).waitFor();

  await page.getByRole("button", { name: "Queue: general" }).click();
  await page.getByRole("option", { name: "sales" }).click();

  await page.getByRole("heading", { name: "Wholesale" }).waitFor({ state: "detached" });
  await findComposer(page).waitFor();
  const toast = await page.locator(".toast", { hasText: "Moved to sales" }).boundingBox();
  assert.ok(toast.x + toast.width <= (await page.locator(".conversation-pane").boundingBox()).x);
  assert.ok(toast.y + toast.height <= (await page.locator(".inbox-list").boundingBox()).y);

  await click(page, "Undo");

  await page.getByRole("heading", { name: "Wholesale" }).waitFor();
  await page.getByRole("button", { name: "Queue: general" }).waitFor();
});

test("an input method's signs open the lists, and snooze reads a typed time", async () => {
  const page = await openConversation(thread, LAPTOP);
  await findComposer(page).pressSequentially("、");
  await page.getByText("There are no canned replies yet").waitFor();
  await page.keyboard.press("Backspace");

  await click(page, "Private note");
  await findComposer(page).pressSequentially("请看一下＠Ｓa");
  await page.getByRole("option", { name: "Sam" }).click();
  await expectEventually(async () => (await findComposer(page).innerText()).trim(), "请看一下@Sam");

  await page.keyboard.press("Alt+s");
  const typedTime = page.getByRole("combobox", { name: "Snooze until" });
  const tuesday = page.getByRole("option", { name: /^Tuesday.*15:00/ });
  await typedTime.fill("tuesday 3pm");
  await tuesday.waitFor();
  // The parser has loaded now, and must not list a usual time again.
  await typedTime.fill("1 hour");
  await page.getByRole("option", { name: "For 1 hour", selected: true }).waitFor();
  assert.equal(await page.getByRole("option").count(), 2);
  await typedTime.fill("tuesday 3pm");
  await tuesday.waitFor();
  await page.keyboard.press("Enter");
  await page.locator(".toast", { hasText: /^Snoozed until .*15:00/ }).waitFor();
  assert.deepEqual(fixture.agent.problems, []);
});
