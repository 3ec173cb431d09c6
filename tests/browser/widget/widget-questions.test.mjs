// Tests questions and surveys in the widget, and what a site shares with its agents.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectAccessible, expectGoodPage, expectMessages, saveScreenshot } from "../support/browser.mjs";
import { PIXEL } from "../support/samples.mjs";
import { chooseAction, click, endChat, sendAgentMessage } from "../support/user-actions.mjs";
import { findComposer, findFirstMessageField, openPanel, setUpWidgetFixture, startChat } from "../support/widget-fixture.mjs";

const DESK = `
widget: { show_typing_text: true }
queues: [{ name: general }, { name: plain }]
agents: [{ email: agent@demo.example, name: Alex, capacity: 30 }]
rules:
  - { name: topic, on: started, when: { queue: [general] }, do: [{ ask: topic }] }
  - { name: survey, on: resolved, when: { served: true }, do: [{ ask: stars }] }
questions:
  - name: topic
    kind: choice
    text: { en: What is it about? }
    choices:
      - { name: delivery, label: { en: Delivery times }, do: [{ message: { en: We deliver in two days. } }] }
      - { name: order, label: { en: My order }, do: [{ ask: code }] }
  - { name: code, kind: code, text: { en: What is your order number? }, do: [{ ask: email }] }
  - { name: email, kind: email, text: { en: And your address? }, do: [{ ask: phone }] }
  - { name: phone, kind: phone, text: { en: And your number? }, do: [{ ask: wish }] }
  - { name: wish, kind: text, text: { en: What shall we do? } }
  - { name: stars, kind: stars, text: { en: How was the chat? }, do: [{ ask: nps }] }
  - { name: nps, kind: score, text: { en: Would you recommend us to a friend? } }
`;
const PHONE = { viewport: { width: 390, height: 780 } };

const fixture = setUpWidgetFixture(DESK);

async function visitWithOpenPanel(t, attributes, options) {
  const { shop } = fixture;
  const visitor = await fixture.visit(t, shop.addPage({ body: shop.tag(attributes) }), options);
  await openPanel(visitor.page);
  return visitor;
}

const findQuestion = (page, name) => page.getByRole("group", { name });
const findOwnMessage = (page, text) => page.locator("[data-ours=true] .message-bubble", { hasText: text });

test("quick replies work by keyboard, in all tabs, and lead to a person", async (t) => {
  const visitor = await visitWithOpenPanel(t);
  const { page } = visitor;
  await page.getByText("We are online").waitFor();
  await page.getByRole("img", { name: "Alex" }).waitFor();
  await expectAccessible(visitor);
  const otherTab = await visitor.context.newPage();
  await otherTab.goto(page.url());
  await openPanel(otherTab);

  await page.getByRole("button", { name: "Delivery times" }).press("Enter");
  const thread = ["What is it about?", "Delivery times", "We deliver in two days.", "Can we help with anything else?"];
  await expectMessages(page, thread);
  await expectMessages(otherTab, thread);
  await expectGoodPage(visitor, "widget-choices");
  assert.equal(await page.locator(".queue-position").count(), 0);
  await page.getByRole("button", { name: "My order" }).focus();
  for (const key of ["Tab", "Enter"]) await page.keyboard.press(key);
  await findOwnMessage(otherTab, "Talk to a person").waitFor();
  assert.equal(await otherTab.locator(".question").count(), 0);
  await page.reload();
  await expectMessages(page, [...thread, "Talk to a person"]);
  await page.locator(".queue-position").waitFor();
  assert.equal(await page.locator(".question").count(), 0);
  assert.deepEqual(visitor.problems, []);
});

test("a visitor gives a code, an address, a number and a text, and corrects mistakes", async (t) => {
  const visitor = await visitWithOpenPanel(t, "", PHONE);
  const { page } = visitor;
  const answer = async (label, value) => {
    await page.locator(".question").getByLabel(label).fill(value);
    await page.getByRole("button", { name: "Send answer" }).click();
  };
  await page.getByRole("button", { name: "My order" }).click();
  await answer("Code", "A 4711");
  await answer("Email address", "ada");
  await page.getByRole("alert").getByText("like name@example.com").waitFor();
  await expectGoodPage(visitor, "widget-question-phone");
  await answer("Email address", "ada@example.com");
  await answer("Phone", "1".repeat(300));
  await page.getByRole("alert").getByText("Please check your answer").waitFor();
  assert.equal(await page.getByLabel("Phone").inputValue(), "1".repeat(300));
  await answer("Phone", "+41 44 000 00 00");
  await answer("Your answer", "Send it again");
  await findOwnMessage(page, "Send it again").waitFor();
  assert.deepEqual(await page.locator("[data-ours=true] .message-text").allInnerTexts(), [
    "My order",
    "A4711",
    "ada@example.com",
    "+41 44 000 00 00",
    "Send it again",
  ]);
  assert.deepEqual(visitor.problems, []);
});

test("the agent sees typed text and emoji, and the site's survey replaces the five stars", async (t) => {
  // The home screen already loads the picture, and the browser keeps it for five minutes.
  await fixture.frontdesk.callAs("agent", "ChangeOwnProfile", { name: "Alex", picture: PIXEL });
  const visitor = await visitWithOpenPanel(t, 'data-queue="plain"', { timezoneId: "Asia/Kolkata" });
  const { page } = visitor;
  await fixture.startAcceptedChat(page, "Survey me");
  await page.locator(".panel-header img.avatar").waitFor();
  await fixture.agent.page.getByText("India Standard Time").first().waitFor({ state: "attached" });
  await page.getByText("Our team sees what you type").waitFor();
  await findComposer(page).pressSequentially("Not sent ");
  await page.getByRole("button", { name: "Add an emoji" }).press("Enter");
  await saveScreenshot(page, "widget-emoji");
  await page.keyboard.press("Escape");
  for (const key of ["Enter", "ArrowRight", "Enter"]) await page.keyboard.press(key);
  await fixture.agent.page.getByText("Not sent 😊").waitFor();

  await endChat(visitor);
  await findQuestion(page, "How was the chat?").getByRole("radio", { name: "4 of 5" }).check();
  assert.equal(await page.locator(".question").count(), 1);
  await page.getByLabel("Anything to add?").fill("Quick and kind");
  await saveScreenshot(page, "widget-stars");
  await page.getByRole("button", { name: "Send rating" }).click();
  await page.getByRole("radio", { name: "0 of 10", exact: true }).waitFor();

  await page.setViewportSize(PHONE.viewport);
  await page.reload();
  await findOwnMessage(page, "★★★★☆ Quick and kind").waitFor();
  await page.getByRole("radio", { name: "8 of 10" }).press("ArrowRight");
  await expectAccessible(visitor);
  await page.emulateMedia({ colorScheme: "dark" });
  await saveScreenshot(page, "widget-score-phone");
  await page.getByRole("button", { name: "Send rating" }).click();
  await findOwnMessage(page, "9 of 10").waitFor();
  assert.equal(await page.locator(".question:visible").count(), 0);
  assert.deepEqual(visitor.problems, []);
});

test("a blocked visitor reads why the chat ends and does not start", async (t) => {
  const { page } = await visitWithOpenPanel(t, 'data-queue="plain"');
  const blocked = page.getByText("The chat is not available to you at the moment.");
  await fixture.startAcceptedChat(page, "Block me");
  await chooseAction(fixture.agent, /^Block/);
  const dialog = fixture.agent.page.getByRole("dialog");
  await dialog.getByRole("textbox").fill("Spam");
  await dialog.getByRole("button", { name: /^Block/ }).click();
  await blocked.waitFor();
  assert.equal(await page.locator(".question").or(page.getByText("Continue chat")).count(), 0);
  await page.getByRole("button", { name: "New chat" }).click();
  await startChat(page, "Once more");
  await page.locator(".start-form").getByRole("alert").and(blocked).waitFor();
});

test("a survey does not interrupt a visitor who types on the home screen", async (t) => {
  const { page } = await visitWithOpenPanel(t, 'data-queue="plain"');
  await fixture.startAcceptedChat(page, "Do you sell kettles?");
  await click(page, "Back");
  await sendAgentMessage(fixture.agent, "Yes, we do.");
  await expectMessages(page, ["Do you sell kettles?", "Yes, we do."]);
  await click(page, "Back");
  await findFirstMessageField(page).fill("And cups");

  await click(fixture.agent, "Resolve");

  await page.getByRole("button", { name: /Do you sell kettles.*Resolved/ }).waitFor();
  assert.equal(await findFirstMessageField(page).inputValue(), "And cups");
  await click(page, "Minimise chat");
  await page.getByRole("button", { name: "How was the chat?" }).click();
  await page.getByRole("group", { name: "How was the chat?" }).waitFor();
});
