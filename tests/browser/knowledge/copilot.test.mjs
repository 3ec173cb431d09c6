// Help for agents: articles in the composer, summaries, and translation of both sides.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectAccessible, expectEventually } from "../support/browser.mjs";
import { startScriptedModel } from "../support/scripted-model.mjs";
import { click, setStatusOnline, startAcceptedChat } from "../support/user-actions.mjs";
import { expectAccessibleAtAllSizes, findComposer, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture("queues: [{ name: general, offer_timeout: 5m }]");
const call = (method, request) => fixture.frontdesk.callAs("supervisor", method, request);

test("without a model, an agent answers from an article and makes a new one", async (t) => {
  const text = { language: "en", title: "Refunds", body: "A refund takes 5 days.", examples: ["Where is my money?"] };
  await call("CreateArticle", { article: { texts: [text] } });
  const { page } = fixture.agent;
  await setStatusOnline(fixture.agent);
  await fixture.startAcceptedChat(t, "Maria", "Where is my money now?");
  await Promise.all([page.waitForResponse("**/v1/copilot*"), click(page, "Writing help")]);
  assert.doesNotMatch(await page.getByRole("menu").innerText(), /Translate/);
  await page.getByRole("menuitem", { name: "Suggest a reply" }).click();
  await page.getByRole("region", { name: "Suggested reply" }).getByText(text.body).waitFor();
  await expectAccessible(fixture.agent);
  await click(page, "Use this text");
  await page.keyboard.press("Enter");
  const reply = page.locator(".message-row", { hasText: text.body });
  await reply.waitFor();

  await page.keyboard.press("Alt+k");
  await page.getByRole("option", { name: "Refunds" }).click();
  await findComposer(page).locator("a[href*='/refunds']").waitFor();

  await reply.getByRole("link", { name: "Make an article of this answer" }).click();
  await expectEventually(() => page.getByLabel("Title", { exact: true }).inputValue(), "Where is my money now?");
  await page.getByText("Remove personal details").waitFor();
  assert.equal(await page.getByLabel("Example questions").inputValue(), "");
  await page.goBack();
});

test("both sides are translated, and the agent's original stays with its reply", async (t) => {
  const url = await startScriptedModel(t, {
    step: '{"step": "person"}',
    "Wo ist mein Paket?": "Where is my parcel?",
    [`Customer: Wo ist mein Paket?${"\nSupport: Moment".repeat(6)}`]: "The customer misses a parcel.",
    "It arrives in 2 days.": "Es kommt in 3 Tagen.",
  });
  const owner = await fixture.openWorkspace(t, "supervisor");
  await owner.page.goto(`${fixture.frontdesk.workspace}#/settings/models`);
  const form = owner.page.getByRole("form", { name: "Chat model" });
  await form.getByLabel("Provider").selectOption("Mistral");
  assert.equal(await form.getByLabel("Address").inputValue(), "https://api.mistral.ai/v1");
  await form.getByLabel("Address").fill(url);
  await click(form, "List models");
  await form.getByText("The provider has listed no models").waitFor();
  await form.getByLabel("API key").fill("secret");
  await click(form, "List models");
  await form.getByRole("combobox", { name: "Model name" }).selectOption("small");
  await click(form, "Save and test");
  await form.getByText("The model answers.").waitFor();
  await click(form, "Allow own words");
  await owner.page.getByText("may now use its own words").waitFor();
  assert.match(JSON.stringify(await call("GetConfiguration", {})), /free_wording\W+true/);

  // The stored key goes only to its own address.
  assert.deepEqual((await call("ListProviderModels", { job: "chat", url })).names, ["large", "small"]);
  await assert.rejects(call("ListProviderModels", { job: "chat", url: await startScriptedModel(t, {}) }), /401/);

  const { page } = fixture.agent;
  const [log, dialog] = [page.getByRole("log"), page.getByRole("dialog")];
  // The shop's page is English.
  const jana = await fixture.openPage(t, { locale: "de-DE" });
  const demo = `${fixture.frontdesk.demo}?language=en`;
  await startAcceptedChat(jana, fixture.agent, { demo }, "Jana", "Wo ist mein Paket?");
  await click(page, "Translate from German");
  await log.getByText("Where is my parcel?").waitFor();
  await expectAccessibleAtAllSizes(fixture.agent, "copilot-translation");
  const scroller = page.locator(".message-scroller");
  await scroller.evaluate((view) => {
    // The end moves before the event of the last scrolling arrives.
    view.querySelector("[role=log]").style.paddingTop = "900px";
    view.dispatchEvent(new Event("scroll"));
  });
  const isAtEnd = (view) => view.scrollHeight - view.scrollTop - view.clientHeight < 2;
  await expectEventually(() => scroller.evaluate(isAtEnd), true);

  await findComposer(page).fill("The model fails.");
  await page.keyboard.press("Enter");
  await dialog.getByText("The AI model gave no answer.").waitFor();
  await click(dialog, "Close");
  await findComposer(page).fill("It arrives in 2 days.");
  await page.keyboard.press("Enter");
  await dialog.getByText("A number or a link differs").waitFor();
  await expectAccessible(fixture.agent);
  await dialog.getByRole("textbox").fill("Es kommt in 2 Tagen.");
  // The reload comes before the server has the reply.
  await page.evaluate(() => (WebSocket.prototype.send = () => {}));
  await click(dialog, "Send translation");
  await page.reload();
  await log.getByText("It arrives in 2 days.").waitFor();
  await click(log, "Show what was sent");
  await log.getByText("Es kommt in 2 Tagen.").waitFor();

  const [conversationId] = /[0-9a-f-]{36}/.exec(page.url());
  const readEvents = async () => (await call("ListEvents", { conversationId })).events;
  const messages = (await readEvents()).filter(({ message }) => message);
  assert.deepEqual(messages.map(({ message }) => message.text), ["Wo ist mein Paket?", "Es kommt in 2 Tagen."]);
  await call("RemoveMessage", { conversationId, seq: messages[1].seq });
  assert.doesNotMatch(JSON.stringify(await readEvents()), /2 days/);

  // Only a long thread has a summary.
  const sendAsAgent = (text) => fixture.frontdesk.callAs("agent", "CreateMessage", { conversationId, text });
  for (let count = 0; count < 6; count += 1) await sendAsAgent("Moment");
  await expectEventually(() => log.locator("[data-message-kind=message]").count(), 8);
  await page.keyboard.press("Control+k");
  await page.getByRole("option", { name: "Summarize" }).waitFor();
  await page.keyboard.press("Escape");
  await findComposer(page).click();
  await click(page, "Writing help");
  await page.getByRole("menuitem", { name: "Summarize" }).waitFor();
  await page.keyboard.press("Escape");
  await page.keyboard.press("Alt+u");
  await page.getByText("The customer misses a parcel.").waitFor();

  await call("CreateNote", { conversationId, text: "She is rude." });
  await log.getByText("She is rude.").waitFor();
  const [request] = await Promise.all([page.waitForRequest(/suggestReply/), page.keyboard.press("Alt+r")]);
  assert.equal(request.postDataJSON().history, `Customer: Wo ist mein Paket?${"\nSupport: Moment".repeat(6)}`);
});
