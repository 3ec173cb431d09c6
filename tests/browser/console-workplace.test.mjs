// An agent at work: typing, drafts, canned replies, long chats, details, transfers and languages.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { expectAccessible, expectEventually, retryUntilPassing, saveScreenshot } from "./support/browser.mjs";
import {
  DESKTOP,
  expectAccessibleAtAllSizes,
  findChatRow,
  findComposer,
  PHONE,
  setUpConsoleFixture,
} from "./support/console-fixture.mjs";
import { PICTURE } from "./support/samples.mjs";
import { acceptOffer, setStatusOnline, signIn } from "./support/user-actions.mjs";

const fixture = setUpConsoleFixture(`
widget: { show_typing_text: true }
queues:
  - { name: general, title: General questions, offer_timeout: 5m }
  - { name: billing, title: Invoices and payments }
agents:
  - { email: agent@demo.example, name: Alex, capacity: 30 }
rules:
  - name: hello
    on: hand
    do: [{ message: { en: "Hello {name}, how can I help?", de: "Hallo {name}, wie kann ich helfen?" } }]
  - name: parcel
    on: hand
    do: [{ message: { en: "Your parcel is on its way.", de: "Ihr Paket ist unterwegs." } }]
  - name: refund
    on: hand
    do: [{ message: { en: "Your refund is on its way." } }, { tag: refund }]
  - { name: survey, on: resolved, when: { tag: [refund], by: agent }, do: [{ ask: recommend }] }
questions:
  - { name: recommend, kind: score, text: { en: "Would you recommend us?" } }
`);

const expectDraft = (page, text) =>
  expectEventually(() => findComposer(page).inputValue(), text);

test("a key that types a letter is not a shortcut", async (t) => {
  const { page } = fixture.agent;
  await setStatusOnline(fixture.agent);
  await fixture.startAcceptedChat(t, "Maria", "Dzień dobry");
  const keys = { ę: "KeyE", ą: "KeyA", ń: "KeyN", "€": "KeyE", "[": "Digit5", "|": "Digit7" };
  for (const [key, code] of Object.entries(keys)) {
    const isTyped = await findComposer(page).evaluate(
      (field, init) => field.dispatchEvent(new KeyboardEvent("keydown", init)),
      { key, code, altKey: true, bubbles: true, cancelable: true },
    );
    assert.ok(isTyped, key);
  }
  await page.keyboard.press("Alt+n");
  await page.getByRole("textbox", { name: "Private note" }).waitFor();
});

test("drafts survive a reload and the end of the session, each in its chat and mode", async (t) => {
  const { page } = fixture.agent;
  await fixture.startAcceptedChat(t, "Ada", "First chat");
  await findComposer(page).fill("Half a reply");
  await fixture.startAcceptedChat(t, "Emmy", "Second chat");
  await page.getByRole("button", { name: "Private note" }).click();
  await findComposer(page).fill("Half a note");
  const expectDrafts = async () => {
    await findChatRow(page, "Emmy").click();
    await expectDraft(page, "Half a note");
    await page.getByRole("textbox", { name: "Private note" }).waitFor();
    await findChatRow(page, "Ada").click();
    await expectDraft(page, "Half a reply");
    await page.getByRole("textbox", { name: "Reply" }).waitFor();
  };
  await page.reload();
  await expectDrafts();
  await page.evaluate(() => sessionStorage.clear());
  await signIn(fixture.agent, fixture.frontdesk, "agent");
  await expectDrafts();
  await setStatusOnline(fixture.agent);
});

test("a slash finds canned replies in the visitor's language, the most used first", async (t) => {
  const { page } = fixture.agent;
  const chat = await fixture.startAcceptedChat(t, "Lise", "Wo bleibt es?", { language: "de" });
  const options = page.getByRole("listbox", { name: "Canned replies" }).getByRole("option");
  await findComposer(page).pressSequentially("/");
  await options.filter({ hasText: "Hallo Lise, wie kann ich helfen?" }).waitFor();
  await saveScreenshot(page, "console-canned-replies");
  await expectAccessible(fixture.agent);
  await page.keyboard.type("par");
  await page.keyboard.press("Enter");
  await page.keyboard.type(" Danke ");
  await page.getByRole("button", { name: "Emoji" }).press("Enter");
  await saveScreenshot(page, "console-emoji");
  for (const key of ["ArrowDown", "ArrowDown", "Enter"]) await page.keyboard.press(key);
  await expectDraft(page, "Ihr Paket ist unterwegs. Danke 👍");
  await page.keyboard.press("Enter");
  await expectEventually(() => chat.messages.at(-1).text, "Ihr Paket ist unterwegs. Danke 👍");
  // The server counts uses every few seconds, and a chat keeps its order while it is shown.
  await retryUntilPassing(async () => {
    await findChatRow(page, "Ada").click();
    await findChatRow(page, "Lise").click();
    await findComposer(page).fill("");
    await findComposer(page).pressSequentially("/");
    assert.match(await options.first().innerText(), /^\/parcel/);
  });
});

test("a macro runs after a confirmation, and the thread shows rules and the survey", async (t) => {
  const { page } = fixture.agent;
  const chat = await fixture.startAcceptedChat(t, "Grace", "I want my money back");
  await findComposer(page).pressSequentially("/ref");
  await page.getByRole("option", { name: "refund" }).waitFor();
  await page.keyboard.press("Enter");
  await page.getByRole("dialog").getByText("adds a tag").waitFor();
  await saveScreenshot(page, "console-macro");
  await page.keyboard.press("Enter");
  await page.getByText("Alex ran “refund”").waitFor();
  await page.locator(".tags li", { hasText: "refund" }).waitFor();
  await page.getByRole("button", { name: "End", exact: true }).click();
  await page.getByRole("button", { name: "End chat" }).click();
  await page.getByText("The rule “survey” ran").waitFor();
  await page.locator(".message-bubble", { hasText: "Would you recommend us?" }).waitFor();
  await retryUntilPassing(() => chat.answer("9", "Quick and kind").stored);
  await page.locator(".message-bubble", { hasText: /9 of 10.*Quick and kind/ }).waitFor();
  await saveScreenshot(page, "console-survey");
});

test("details, typed text, pictures and transcript are at hand, on a phone in a drawer", async (t) => {
  const { page } = fixture.agent;
  const chat = await fixture.startAcceptedChat(t, "Asima Chatterjee", "See https://shop.example/lamp", {
    language: "bn",
    timeZone: "Asia/Kolkata",
    page: "https://shop.example/cart",
    attributes: { basket: "2 items" },
  });
  await chat.send({ files: [new File([PICTURE], "lamp.png", { type: "image/png" })] }).stored;
  await page.locator(".attachment-picture").press("Enter");
  await page.getByRole("dialog", { name: "lamp.png" }).getByRole("img").waitFor();
  await page.keyboard.press("Escape");
  await retryUntilPassing(async () => {
    chat.setTyping(true, "It came brok");
    await page.getByText("Asima Chatterjee is typing: It came brok").waitFor({ timeout: 2_000 });
  });
  await expectAccessibleAtAllSizes(fixture.agent, "console");

  await page.setViewportSize(PHONE);
  t.after(() => page.setViewportSize(DESKTOP));
  await page.getByRole("button", { name: "About this chat" }).click();
  const drawer = page.getByRole("dialog", { name: "About this chat" });
  for (const text of ["Bangla", "India Standard Time", "https://shop.example/cart", "2 items"])
    await drawer.getByText(text).waitFor();
  await saveScreenshot(page, "console-drawer");
  await expectAccessible(fixture.agent);
  for (const zone of ["Europe/Berlin", "Asia/Kolkata"]) {
    await drawer.getByLabel("Time zone").selectOption(zone);
    const button = drawer.getByRole("button", { name: "Text", exact: true });
    const [download] = await Promise.all([page.waitForEvent("download"), button.click()]);
    const transcript = await readFile(await download.path(), "utf8");
    const time = new Date(chat.messages[0].timeMs).toLocaleString("sv", { timeZone: zone });
    assert.ok(transcript.includes(zone) && transcript.includes(`[${time}]`), transcript);
  }
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Back to the list" }).click();
  await saveScreenshot(page, "console-list");
  await expectAccessible(fixture.agent);
});

test("loading earlier messages keeps the line that is being read", async (t) => {
  const { page } = fixture.agent;
  const chat = await fixture.startAcceptedChat(t, "Sofia", "A long story", {
    page: "https://shop.example/story",
  });
  await Promise.all(Array.from({ length: 200 }, (_, line) => chat.send(`Line ${line}.`).stored));
  await page.locator(".message-bubble", { hasText: "Line 199." }).waitFor();
  const earlier = page.getByRole("button", { name: "Earlier messages" });
  assert.equal(await earlier.count(), 0);
  await page.reload();
  await findChatRow(page, "Sofia").click();
  await page.getByRole("link", { name: "https://shop.example/story" }).waitFor();
  await page.locator(".message-bubble", { hasText: "Line 199." }).waitFor();
  await earlier.scrollIntoViewIfNeeded();
  const line = page.locator(".message-bubble", { hasText: "Line 102." });
  const before = await line.boundingBox();
  await earlier.click();
  await page.locator(".message-bubble", { hasText: "Line 20." }).waitFor();
  assert.ok(Math.abs((await line.boundingBox()).y - before.y) <= 2);
  await earlier.click();
  await earlier.waitFor({ state: "detached" });
});

test("a transfer uses the names that people gave, and leaves one line", async (t) => {
  const { page } = fixture.agent;
  await fixture.startAcceptedChat(t, "Hedy", "About my invoice");
  const sam = await fixture.openConsole(t, "supervisor");
  await page.getByRole("button", { name: "Transfer" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("radio", { name: "Invoices and payments" }).waitFor();
  await dialog.getByRole("radio", { name: /Sam.*Away/ }).check();
  await setStatusOnline(sam);
  await saveScreenshot(page, "console-transfer-choice");
  await dialog.getByRole("button", { name: "Transfer" }).click();
  await page.getByRole("list", { name: "Handed on" }).getByText("Hedy").waitFor();
  await acceptOffer(sam, "About my invoice");
  await sam.page.getByText("Sam took the chat").waitFor();
  const notices = await sam.page.locator(".notice-line").allInnerTexts();
  assert.deepEqual(
    notices.map((text) => text.split(" · ")[0]),
    [
      "Hedy started the chat",
      "Waiting in General questions",
      "Alex took the chat",
      "Transferred to Sam",
      "Sam took the chat",
    ],
  );

  await t.test("the board is accessible, alone and with a watched chat", async () => {
    await sam.page.getByRole("link", { name: "Supervisor board" }).click();
    await sam.page.getByRole("button", { name: "Invoices and payments" }).waitFor();
    await expectAccessibleAtAllSizes(sam, "board");
    await sam.page.getByRole("button", { name: "Hedy" }).click();
    await sam.page.getByText("Transferred to Sam").waitFor();
    await expectAccessibleAtAllSizes(sam, "board-watching");
  });

  await t.test("the chosen language holds for texts and dates on all pages", async () => {
    await sam.page.getByRole("combobox", { name: "Language" }).selectOption("de");
    await sam.page.getByRole("heading", { name: "Warteschlangen" }).waitFor();
    await saveScreenshot(sam.page, "board-de");
    await sam.page.getByRole("link", { name: "Konsole" }).click();
    await sam.page.getByText("Übergeben an Sam").waitFor();
    assert.match(await sam.page.locator(".day-line").last().innerText(), /^(Heute|Gestern)$/);
    assert.equal(await sam.page.locator("html").getAttribute("lang"), "de");
    await saveScreenshot(sam.page, "console-de");
    for (const [language, text] of [
      ["es", "Transferido a Sam"],
      ["fr", "Transféré à Sam"],
      ["zh", "已转接给 Sam"],
    ]) {
      await sam.page.locator(".language-chooser").selectOption(language);
      await sam.page.getByText(text).waitFor();
      await saveScreenshot(sam.page, `console-${language}`);
    }
  });
  assert.deepEqual(sam.problems, []);
});

test("the browser's language is the default", async (t) => {
  const { page } = await fixture.openPage(t, { locale: "fr-CH" });
  await page.goto(fixture.frontdesk.console);
  await page.getByText("Connectez-vous pour répondre à vos visiteurs.").waitFor();
  assert.equal(await page.locator("html").getAttribute("lang"), "fr-CH");
});

test("the console had no error", () => assert.deepEqual(fixture.agent.problems, []));
