// A visitor on the demo shop and an agent in the workspace chat through the real binary, from the
// first click to the rating. Unlike the other tests, this one keeps the animations, because most
// people see them.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { expectMessages, getMessageTexts, openPage, saveScreenshot, WITH_ANIMATIONS } from "../support/browser.mjs";
import { PICTURE } from "../support/samples.mjs";
import {
  acceptOffer,
  click,
  openWidget,
  sendAgentMessage,
  sendVisitorMessage,
  signInAndGoOnline,
  submitStartForm,
} from "../support/user-actions.mjs";
import { browser, frontdesk, setUpFixture } from "../support/fixture.mjs";

const MULTILINGUAL_MESSAGES = [
  ["visitor", "您好，我的茶叶什么时候到？"],
  ["agent", "Guten Tag! Ich schaue gleich nach …"],
  ["visitor", "شكراً جزيلاً، الرقم هو ١٢٣٤"],
  ["agent", "ご注文は明日届きます。🍵"],
  ["visitor", "Спасибо <b>большое</b> & до свидания"],
  ["agent", "Ευχαριστώ! https://example.com/track?id=1&x=2"],
];

let visitor;
let agent;

setUpFixture(async () => {
  visitor = await openPage(browser, { ...WITH_ANIMATIONS, viewport: { width: 1280, height: 860 } });
  agent = await openPage(browser, {
    ...WITH_ANIMATIONS,
    viewport: { width: 1440, height: 900 },
    acceptDownloads: true,
  });
});

test("a chat from start to rating", async (t) => {
  const firstMessage = "Hello, is anybody there?";
  const expectedMessages = [firstMessage];

  await t.test("a wrong password shows an error", async () => {
    await agent.page.goto(frontdesk.workspace);
    await agent.page.getByLabel("Email").fill(frontdesk.agents[0].email);
    await agent.page.getByLabel("Password").fill("not the password");
    agent.recordsNetworkErrors = false;
    await agent.page.getByRole("button", { name: "Sign in" }).click();
    await agent.page.getByRole("alert").waitFor();
    await saveScreenshot(agent.page, "workspace-sign-in");
    agent.problems = agent.problems.filter((problem) => !/status of 401/.test(problem));
    agent.recordsNetworkErrors = true;
  });

  await t.test("the visitor waits while no agent is online", async () => {
    await openWidget(visitor, frontdesk.demo);
    await saveScreenshot(visitor.page, "widget-welcome");
    await submitStartForm(visitor, "Ada Byron", firstMessage);
    await visitor.page.getByText("Nobody is here right now.").waitFor();
    await expectMessages(visitor.page, expectedMessages);
    await saveScreenshot(visitor.page, "widget-waiting");
  });

  await t.test("the agent accepts the offer", async () => {
    await signInAndGoOnline(agent, frontdesk, "agent");
    await agent.page.locator(".offer", { hasText: firstMessage }).waitFor();
    assert.match(await agent.page.locator(".countdown").textContent(), /^\d+s$/);
    await saveScreenshot(agent.page, "workspace-offer");
    await acceptOffer(agent, firstMessage);
    await expectMessages(agent.page, expectedMessages);
    await visitor.page.locator(".notice-line", { hasText: "joined" }).waitFor();
  });

  await t.test("messages in many languages are shown as plain text", async () => {
    for (const [sender, text] of MULTILINGUAL_MESSAGES) {
      if (sender === "visitor") await sendVisitorMessage(visitor, text);
      else await sendAgentMessage(agent, text);
      expectedMessages.push(text);
      await expectMessages(visitor.page, expectedMessages);
      await expectMessages(agent.page, expectedMessages);
    }
    assert.equal(await agent.page.locator(".message-bubble b").count(), 0);
    const link = visitor.page.locator(".message-bubble a");
    assert.equal(await link.getAttribute("href"), "https://example.com/track?id=1&x=2");
    assert.match(await link.getAttribute("rel"), /noopener noreferrer/);
  });

  await t.test("both sides see that their messages were read", async () => {
    await visitor.page.locator(".delivery-status[data-delivery-status=read]").last().waitFor();
    await agent.page.locator(".delivery-status[data-delivery-status=read]").last().waitFor();
  });

  await t.test("both sides see when the other is typing", async () => {
    await visitor.page.getByRole("textbox", { name: "Write a message…" }).pressSequentially("hm");
    await agent.page.locator(".typing").waitFor();
    await visitor.page.getByRole("textbox", { name: "Write a message…" }).fill("");
    await agent.page.locator(".typing").waitFor({ state: "detached" });
    await agent.page.getByRole("textbox", { name: "Reply" }).pressSequentially("let me see");
    await visitor.page.locator(".typing").waitFor();
    await saveScreenshot(visitor.page, "widget-chat");
    await saveScreenshot(agent.page, "workspace-chat");
    await agent.page.getByRole("textbox", { name: "Reply" }).fill("");
  });

  await t.test("the visitor does not see a private note", async () => {
    const note = "Customer of ten years, be generous";
    await agent.page.keyboard.press("Alt+n");
    await agent.page.getByRole("textbox", { name: "Private note" }).fill(note);
    await saveScreenshot(agent.page, "workspace-note");
    await agent.page.getByRole("textbox", { name: "Private note" }).press("Enter");
    await agent.page.locator(".message-line[data-message-kind=note]", { hasText: note }).waitFor();
    await agent.page.keyboard.press("Alt+n");
    await sendAgentMessage(agent, "One moment, please");
    expectedMessages.push("One moment, please");
    await expectMessages(visitor.page, expectedMessages);
    assert.ok(!(await visitor.page.getByRole("dialog").innerHTML()).includes(note));
    assert.equal((await getMessageTexts(agent.page)).includes(note), true);
  });

  await t.test("the agent downloads a file from the visitor unchanged", async () => {
    await visitor.page
      .locator("frontdesk-chat input[type=file]")
      .setInputFiles({ name: "Beleg № 7.png", mimeType: "image/png", buffer: PICTURE });
    await click(visitor, "Send");
    await agent.page.locator(".attachment-picture img").waitFor();
    const file = agent.page.getByRole("button", { name: "Download Beleg № 7.png" });
    const [download] = await Promise.all([agent.page.waitForEvent("download"), file.click()]);
    assert.equal(download.suggestedFilename(), "Beleg № 7.png");
    assert.deepEqual(await readFile(await download.path()), PICTURE);
  });

  await t.test("the transfer dialog lists the queues and closes on Esc", async () => {
    await agent.page.keyboard.press("Alt+t");
    const dialog = agent.page.getByRole("dialog");
    await dialog.getByRole("radio").first().waitFor();
    await saveScreenshot(agent.page, "workspace-transfer");
    await agent.page.keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
  });

  await t.test("the widget closes on Esc and returns the focus", async () => {
    await visitor.page.getByRole("textbox", { name: "Write a message…" }).press("Escape");
    await visitor.page.getByRole("dialog").waitFor({ state: "detached" });
    const launcher = visitor.page.getByRole("button", { name: /^Open chat/ });
    assert.ok(await launcher.evaluate((button) => button.matches(":focus")));
    await sendAgentMessage(agent, "Still with me?");
    await visitor.page.locator(".unread-badge[data-count='1']").waitFor();
    await saveScreenshot(visitor.page, "widget-unread");
    await launcher.press("Enter");
    expectedMessages.push("Still with me?");
    await expectMessages(visitor.page, expectedMessages);
  });

  await t.test("the visitor rates the chat after its end", async () => {
    await agent.page.keyboard.press("Alt+e");
    await visitor.page.getByRole("radio", { name: "5 of 5" }).check();
    await visitor.page.getByLabel("Anything to add?").fill("Lovely, thank you");
    await saveScreenshot(visitor.page, "widget-rating");
    await visitor.page.getByRole("button", { name: "Send rating" }).click();
    await visitor.page.locator(".notice-line", { hasText: "Thank you" }).waitFor();
    await saveScreenshot(visitor.page, "widget-rated");
  });

  await t.test("the visitor reopens the chat with the same agent", async () => {
    await visitor.page.getByRole("button", { name: "Continue chat" }).click();
    await agent.page.locator(".offer").getByRole("button", { name: "Accept" }).click();
    await sendVisitorMessage(visitor, "One more thing");
    await agent.page.locator(".message-bubble", { hasText: "One more thing" }).waitFor();
  });

  await t.test("no page had an error", () => {
    assert.deepEqual(visitor.problems, []);
    assert.deepEqual(agent.problems, []);
  });
});

test("the demo's address sets the widget's language", async () => {
  const guest = await openPage(browser);
  await guest.page.goto(`${frontdesk.demo}?language=zh`);
  await guest.page.getByRole("button", { name: "打开聊天" }).click();
  await guest.page.getByRole("button", { name: "开始聊天" }).waitFor();
  assert.deepEqual(guest.problems, []);
  await guest.context.close();
});
