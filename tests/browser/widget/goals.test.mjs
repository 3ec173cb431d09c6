// Follows a visitor through the demo shop to its checkout, and into the report Goals.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectGoodPage, retryUntilPassing } from "../support/browser.mjs";
import { acceptOffer, click, signIn } from "../support/user-actions.mjs";
import { callWidget, expectConsoleMessage, openPanel, ROOMY_DESK, setUpWidgetFixture, startChat } from "../support/widget-fixture.mjs";

const fixture = setUpWidgetFixture(`${ROOMY_DESK}
widget: { goals: [purchase], show_visited_pages: true }
page_parameters: [checkout]
rules: [{ name: Welcome, on: started, do: [{ message: { en: Hello } }], variants: [{ en: Ahoy }] }]`);

test("the agent sees the visitor's way, and the lead sees the sale and the rating", async (t) => {
  const { frontdesk, agent } = fixture;
  const visitor = await fixture.visit(t);
  const { page } = visitor;
  const open = async (query) => {
    await page.goto(`${frontdesk.listen}/demo/${query}`);
    await retryUntilPassing(async () => assert.ok((await page.evaluate(() => JSON.stringify(sessionStorage))).includes(query)));
  };
  await open("?token=secret");
  await open("?checkout=ropewalk");
  await openPanel(page);
  await startChat(page, "Which cup fits?");
  await acceptOffer(agent, "Which cup fits?");
  const wording = await page.locator(".message-text", { hasText: /^(Hello|Ahoy)$/ }).innerText();
  await open("?checkout=harbour-cup");
  const pages = agent.page.locator(".folding-section", { hasText: "Visited pages" }).getByRole("link");
  await expectEventually(() => pages.allInnerTexts(), ["/demo/?checkout=harbour-cup", "/demo/?checkout=ropewalk", "/demo/"]);
  const customerId = (await agent.page.locator(".customer-column > a").first().getAttribute("href")).split("/").at(-1);
  assert.match(JSON.stringify(await frontdesk.callAs("supervisor", "ExportCustomer", { customerId })), /harbour-cup/);

  await agent.page.keyboard.press("Alt+e");
  await page.getByRole("radio", { name: "5 of 5" }).check();
  await click(page, "Send rating");
  await callWidget(page, "close");
  await click(page, "Place the order");
  await callWidget(page, "goal", "purchse");
  await expectConsoleMessage(visitor, /no goal "purchse"/);

  const lead = await fixture.visit(t);
  await signIn(lead, frontdesk, "supervisor", "#/reports/goals");
  const variant = wording === "Hello" ? "Text A" : "Text B";
  const figuresOf = (hasText) => lead.page.locator(".variant-results li", { hasText }).locator("dd").allInnerTexts();
  // A gateway stores its counts every 5 s.
  await retryUntilPassing(async () => {
    await lead.page.reload();
    await lead.page.getByText("Times reached").waitFor();
    assert.deepEqual(await figuresOf("Chatted"), ["1", "1", "32", "32"]);
    assert.deepEqual(await figuresOf(variant), ["1", "1", "32", "32", "1", "1"]);
  }, 30_000);
  await expectGoodPage(lead, "reports-goals");
});
