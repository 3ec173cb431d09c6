// An agent at work: typing, drafts, canned replies, long chats, pictures and transcripts.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { expectEventually, expectGoodPage, retryUntilPassing, saveScreenshot } from "../support/browser.mjs";
import {
  expectAccessibleAtAllSizes,
  findChatRow,
  findComposer,
  setUpWorkspaceFixture,
} from "../support/workspace-fixture.mjs";
import { PICTURE } from "../support/samples.mjs";
import { chooseAction, click, setStatusOnline } from "../support/user-actions.mjs";

const fixture = setUpWorkspaceFixture(`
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
  expectEventually(() => findComposer(page).innerText(), text);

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

test("drafts survive a reload, each in its chat and mode", async (t) => {
  const { page } = fixture.agent;
  await fixture.startAcceptedChat(t, "Ada", "First chat");
  await findComposer(page).fill("Half a reply");
  await fixture.startAcceptedChat(t, "Emmy", "Second chat");
  await page.getByRole("button", { name: "Private note" }).click();
  await findComposer(page).fill("Half a note");
  await page.reload();
  await findChatRow(page, "Emmy").click();
  await expectDraft(page, "Half a note");
  await page.getByRole("textbox", { name: "Private note" }).waitFor();
  await findChatRow(page, "Ada").click();
  await expectDraft(page, "Half a reply");
  await page.getByRole("textbox", { name: "Reply" }).waitFor();
});

test("a slash finds canned replies in the visitor's language, the most used first", async (t) => {
  const { page } = fixture.agent;
  const chat = await fixture.startAcceptedChat(t, "Lise", "Wo bleibt es?", { language: "de" });
  const options = page.getByRole("listbox", { name: "Canned replies" }).getByRole("option");
  await findComposer(page).pressSequentially("/");
  await options.filter({ hasText: "Hallo Lise, wie kann ich helfen?" }).waitFor();
  await expectGoodPage(fixture.agent, "workspace-canned-replies");
  await page.keyboard.type("par");
  await page.keyboard.press("Enter");
  await page.keyboard.type(" Danke ");
  await page.getByRole("button", { name: "Emoji" }).press("Enter");
  await saveScreenshot(page, "workspace-emoji");
  for (const key of ["ArrowDown", "ArrowDown", "Enter"]) await page.keyboard.press(key);
  await expectDraft(page, "Ihr Paket ist unterwegs. Danke 👍");
  await page.keyboard.press("Enter");
  await expectEventually(() => chat.messages.at(-1).text, "Ihr Paket ist unterwegs. Danke 👍");
  // The server counts uses every few seconds, and a chat keeps its order while it is shown.
  await retryUntilPassing(async () => {
    await page.getByRole("link", { name: "All open" }).click();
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
  await saveScreenshot(page, "workspace-macro");
  await page.keyboard.press("Enter");
  await page.getByText("Alex ran “refund”").last().waitFor({ state: "attached" });
  await page.getByText("Tags: refund").last().waitFor({ state: "attached" });
  await fixture.frontdesk.callAs("agent", "ResolveConversation", { conversationId: chat.id });
  await page.getByText("The rule “survey” ran").waitFor({ state: "attached" });
  await page.locator(".message-bubble", { hasText: "Would you recommend us?" }).waitFor();
  await retryUntilPassing(() => chat.answer("9", "Quick and kind").stored);
  await page.locator(".message-bubble", { hasText: /9 of 10.*Quick and kind/ }).waitFor();
  await saveScreenshot(page, "workspace-survey");
});

test("typed text, pictures and the transcript are at hand", async (t) => {
  const { page } = fixture.agent;
  const chat = await fixture.startAcceptedChat(t, "Asima Chatterjee", "See https://shop.example/lamp", {
    timeZone: "Asia/Kolkata",
  });
  await chat.send({ files: [new File([PICTURE], "lamp.png", { type: "image/png" })] }).stored;
  await page.locator(".attachment-picture").press("Enter");
  await page.getByRole("dialog", { name: "lamp.png" }).getByRole("img").waitFor();
  await page.keyboard.press("Escape");
  await retryUntilPassing(async () => {
    chat.setTyping(true, "It came brok");
    await page.getByText("Asima Chatterjee is typing: It came brok").waitFor({ timeout: 2_000 });
  });
  await expectAccessibleAtAllSizes(fixture.agent, "conversation");

  for (const zone of ["Europe/Berlin", "Asia/Kolkata"]) {
    await chooseAction(fixture.agent, "Download the transcript…");
    await page.getByLabel("Time zone").selectOption(zone);
    const [download] = await Promise.all([page.waitForEvent("download"), click(page, "Download")]);
    const transcript = await readFile(await download.path(), "utf8");
    const time = new Date(chat.messages[0].timeMs).toLocaleString("sv", { timeZone: zone });
    assert.ok(transcript.includes(zone) && transcript.includes(`[${time}]`), transcript);
  }
});

test("loading earlier messages keeps the line that is being read", async (t) => {
  const { page } = fixture.agent;
  const chat = await fixture.startAcceptedChat(t, "Sofia", "A long story", {
    page: "https://shop.example/story",
  });
  // In steps, because a busy machine may need longer than one wait to draw them all.
  for (const first of [0, 50, 100, 150]) {
    await Promise.all(Array.from({ length: 50 }, (_, line) => chat.send(`Line ${first + line}.`).stored));
    await page.locator(".message-bubble", { hasText: `Line ${first + 49}.` }).waitFor();
  }
  const earlier = page.getByRole("button", { name: "Earlier messages" });
  assert.equal(await earlier.count(), 0);
  await page.getByRole("link", { name: "All open" }).click();
  await page.reload();
  await findChatRow(page, "Sofia").click();
  await page.locator('a[href="https://shop.example/story"]').waitFor({ state: "attached" });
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

test("twelve pasted files go in two replies, and a pasted text is never cut", async (t) => {
  const { page } = fixture.agent;
  const chat = await fixture.startAcceptedChat(t, "Grace", "Send me the manuals");
  await findComposer(page).fill("See https://track.example/Poe's_lamp.");
  await findComposer(page).evaluate((field) => {
    const clipboardData = new DataTransfer();
    for (let number = 1; number <= 12; number += 1)
      clipboardData.items.add(new File(["text"], `manual-${number}.txt`));
    field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
  });
  await page.getByRole("alert").getByText("A message can have 10 files.").waitFor();
  for (const count of [10, 2]) {
    await page.locator(".upload-item[data-state=done]").nth(count - 1).waitFor();
    await saveScreenshot(page, `workspace-${count}-files`);
    await findComposer(page).press("Enter");
    await expectEventually(() => chat.messages.at(-1).attachments?.length, count);
  }
  await page.getByRole("link", { name: "https://track.example/Poe's_lamp", exact: true }).waitFor();

  await page.getByRole("button", { name: "Add a tag" }).click();
  await page.keyboard.insertText("t".repeat(65));
  await page.keyboard.press("Enter");
  await page.getByText("This text is too long. Up to 64 characters fit").waitFor();

  await page.evaluate(() => location.assign("#/customers"));
  const field = page.locator("main input[maxlength='80']").first();
  await field.focus();
  await page.keyboard.insertText("n".repeat(90));
  const state = await field.evaluate(({ value, validity }) => [value.length, validity.tooLong]);
  assert.deepEqual(state, [90, true]);
});

test("more canned replies than one list holds come from a file, and a slash finds the last", async (t) => {
  const count = 600;
  const longText = `${"A long answer. ".repeat(120).trim()}\n\n${"And more. ".repeat(180)}The end.`;
  const rows = Array.from({ length: count }, (_, index) => `reply ${index},Text ${index}\n`);
  const buffer = Buffer.from(`Our replies\n\nShortcut,Text\n${rows.join("")}zebra,"${longText}"\n`);
  const admin = await fixture.openWorkspace(t, "supervisor");
  await admin.page.goto(`${fixture.frontdesk.workspace}#/settings/replies`);

  await click(admin, "Import a spreadsheet");
  await admin.page.getByLabel("CSV or Excel file").setInputFiles({ name: "r.csv", mimeType: "text/csv", buffer });
  await admin.page.getByText(`New: ${count + 1}. Changed: 0. Unchanged: 0. Rejected: 0. Skipped: 1.`).waitFor();
  await saveScreenshot(admin.page, "canned-replies-preview");
  await admin.page.getByRole("button", { name: /^Import [\d,]+ rows/ }).click();
  await click(admin, "Done");
  await admin.page.getByText("The first 100 of").waitFor();
  await saveScreenshot(admin.page, "canned-replies-many");
  await admin.page.getByRole("searchbox", { name: "Search" }).last().fill("zebra");
  await admin.page.getByRole("link", { name: "/zebra" }).waitFor();

  const { page } = fixture.agent;
  await setStatusOnline(fixture.agent);
  await fixture.startAcceptedChat(t, "Rosalind", "Tell me all");
  await findComposer(page).pressSequentially("/zeb");
  await page.getByRole("option", { name: "zebra" }).click();
  await retryUntilPassing(async () => {
    assert.match(await findComposer(page).innerText(), /^A long answer\..*The end\.\s*$/s);
  });
});

// The page keeps the plain field afterwards, so this test follows all that need the editor.
test("a plain field takes the reply if the editor cannot be loaded", async (t) => {
  const { page } = fixture.agent;
  await page.route(/rich-field/, (route) => route.fulfill({ contentType: "text/javascript", body: "throw 0" }));
  await page.reload();
  const chat = await fixture.startAcceptedChat(t, "Hedy", "Anybody?");
  await page.locator("textarea.composer-field:focus").pressSequentially("**Yes**\n");
  await expectEventually(() => chat.messages.at(-1).text, "**Yes**");
});

test("the workspace had no error but the rejected tag", () => {
  assert.match(fixture.agent.problems.join("\n"), /^[^\n]*status of 400[^\n]*\/v1\/conversations\/[^\n]*$/);
});
