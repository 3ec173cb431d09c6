// An agent finds old chats and customers, and sees a returning visitor's earlier chats.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Frontdesk } from "@frontdesk/client";
import { expectEventually, expectMessages, retryUntilPassing } from "./support/browser.mjs";
import { expectAccessibleAtAllSizes, findComposer, setUpConsoleFixture } from "./support/console-fixture.mjs";
import { acceptOffer, setStatusOnline } from "./support/user-actions.mjs";

const fixture = setUpConsoleFixture(`
queues:
  - { name: general, title: General questions, offer_timeout: 5m }
`);

function connectVisitor(t) {
  const { listen, siteKey } = fixture.frontdesk;
  const visitor = new Frontdesk(listen, { siteKey, storage: "none" });
  t.after(() => visitor.close());
  return visitor;
}

async function startAndEndChat(visitor, name, text, email) {
  const chat = await visitor.start({ name, text, ...(email && { attributes: { email } }) });
  await chat.resolve().stored;
}

/** A search shows the index as it was, so the tests wait for it before they search. */
function waitUntilIndexed(text, count) {
  return retryUntilPassing(async () => {
    const found = await fixture.frontdesk.ctl("-o", "json", "conversations", text, "--state", "resolved");
    assert.equal(JSON.parse(found).hits?.length, count);
  }, 30_000);
}

const expectRows = (page, count) =>
  expectEventually(() => page.locator(".history-row").count(), count);

test("an agent finds, saves, pages and reads resolved chats, and each has a link", async (t) => {
  const { page } = fixture.agent;
  await startAndEndChat(connectVisitor(t), "Zoë Keller", "My parcel was refunded twice", "zoe@example.com");
  const regular = connectVisitor(t);
  for (let n = 1; n <= 25; n++) await startAndEndChat(regular, "Ben Okafor", `Where is parcel ${n}?`);
  await waitUntilIndexed("parcel", 26);

  await page.keyboard.press("Alt+s");
  const field = page.getByRole("searchbox", { name: "Search all chats" });
  await field.and(page.locator(":focus")).waitFor();
  await expectRows(page, 25);
  await page.getByRole("button", { name: "Show more" }).click();
  await expectRows(page, 26);
  await field.fill("refund");
  await page.locator(".history-row mark", { hasText: "refunded" }).waitFor();
  await page.getByRole("button", { name: "Filters" }).click();
  await page.getByLabel("State").selectOption("Waiting");
  await page.getByText("No chat matches.").waitFor();
  await page.getByLabel("State").selectOption("Ended");
  await page.getByRole("button", { name: "Save this search" }).click();
  await page.getByLabel("Name of the search").fill("Refunds");
  await page.keyboard.press("Enter");
  await expectRows(page, 1);
  await expectAccessibleAtAllSizes(fixture.agent, "search");

  await page.getByRole("button", { name: "Clear" }).click();
  await page.reload();
  await page.getByRole("button", { name: "Refunds", exact: true }).click();
  await expectRows(page, 1);
  assert.equal(new URL(page.url()).hash, "#chats?q=refund&state=resolved");
  await field.press("ArrowDown");
  await page.keyboard.press("Enter");
  await expectMessages(page, ["My parcel was refunded twice"]);
  assert.equal(await findComposer(page).count(), 0);
  await retryUntilPassing(async () => assert.match(page.url(), /#chat\//));
  await page.reload();
  await expectMessages(page, ["My parcel was refunded twice"]);
  await page.goBack();
  await expectRows(page, 1);
  assert.equal(await field.inputValue(), "refund");

  await page.getByRole("link", { name: "Customers" }).click();
  await expectRows(page, 2);
  await expectAccessibleAtAllSizes(fixture.agent, "customers");
});

test("earlier chats stand beside a new one, and lead to the customer's page", async (t) => {
  const { page } = fixture.agent;
  await startAndEndChat(connectVisitor(t), "Ana", "A lamp from my phone", "ana@example.com");
  const ana = connectVisitor(t);
  await startAndEndChat(ana, "Ana Silva", "My lamp flickers", "ana@example.com");
  await waitUntilIndexed("lamp", 2);
  await page.getByRole("button", { name: "Mine" }).click();
  await setStatusOnline(fixture.agent);
  await ana.start({ name: "Ana Silva", text: "It still flickers" });
  await acceptOffer(fixture.agent, "It still flickers");

  const earlier = page.getByRole("region", { name: "Earlier chats" });
  await earlier.getByRole("link", { name: /from my phone.*not verified/ }).waitFor();
  await expectAccessibleAtAllSizes(fixture.agent, "earlier-chats");
  await earlier.getByRole("link", { name: /My lamp flickers/ }).click();
  await expectMessages(page, ["My lamp flickers"]);
  await page.getByRole("link", { name: "All chats of this customer" }).click();
  await page.getByRole("heading", { name: "Ana Silva", level: 2 }).waitFor();
  await expectRows(page, 3);
  await expectAccessibleAtAllSizes(fixture.agent, "customer");
});

test("the console says when the results are incomplete", async () => {
  const { page } = fixture.agent;
  await page.route("**/v1/conversations:search", (route) => route.fulfill({ json: { incomplete: true } }), { times: 1 });
  await page.keyboard.press("Alt+s");
  await page.getByText("The results are incomplete.").waitFor();
  // The page asks again by itself.
  await page.locator(".history-row").first().waitFor();
});
