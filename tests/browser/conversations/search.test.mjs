// The staff finds conversations with the search, and anything with Ctrl+K.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectMessages, retryUntilPassing } from "../support/browser.mjs";
import { expectAccessibleAtAllSizes, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";
import { click } from "../support/user-actions.mjs";

const fixture = setUpWorkspaceFixture(`
queues:
  - { name: general, title: General questions, offer_timeout: 5m }
`);

async function startAndEndChat(visitor, name, text, email) {
  const chat = await visitor.start({ name, text, ...(email && { attributes: { email } }) });
  await chat.resolve().stored;
}

/** A search shows the index as it was, so the tests wait for it before they search. */
function waitUntilIndexed(text, count) {
  return retryUntilPassing(async () => {
    const found = await fixture.frontdesk.callAs("supervisor", "SearchConversations", { text, state: "SEARCHED_STATE_RESOLVED", pageSize: 100 });
    assert.equal(found.hits?.length, count);
  }, 30_000);
}

const expectRows = (page, count) =>
  expectEventually(() => page.locator(".conversation-row").count(), count);

test("an agent finds, saves, pages and reads resolved chats, and each has a link", async (t) => {
  const { page } = fixture.agent;
  await startAndEndChat(fixture.frontdesk.connectVisitor(t), "Zoë Keller", "My parcel was refunded twice", "zoe@example.com");
  const regular = fixture.frontdesk.connectVisitor(t);
  for (let n = 1; n <= 25; n++) await startAndEndChat(regular, "Ben Okafor", `Where is parcel ${n}?`);
  await waitUntilIndexed("parcel", 26);

  await page.keyboard.press("/");
  const field = page.getByRole("searchbox", { name: "Search conversations" });
  await field.and(page.locator(":focus")).waitFor();
  await expectRows(page, 25);
  await page.getByRole("button", { name: "Show more" }).click();
  await expectRows(page, 26);
  await field.fill("refund");
  await page.locator(".conversation-row mark", { hasText: "refunded" }).waitFor();
  await page.getByRole("button", { name: "Filters" }).click();
  await page.getByLabel("State").selectOption("Waiting");
  await page.getByText("No conversation matches").waitFor();
  await page.getByLabel("State").selectOption("Resolved");
  await click(page, "Saved searches");
  await page.getByRole("menuitem", { name: "Save this search" }).click();
  await page.getByLabel("Name of the search").fill("Refunds");
  await page.keyboard.press("Enter");
  await expectRows(page, 1);
  await expectAccessibleAtAllSizes(fixture.agent, "search");

  await page.getByRole("button", { name: "Clear" }).click();
  await page.reload();
  await click(page, "Saved searches");
  await page.getByRole("menuitemcheckbox", { name: "Refunds", exact: true }).click();
  await expectRows(page, 1);
  assert.equal(new URL(page.url()).hash, "#/search?q=refund&state=resolved");
  await field.press("ArrowDown");
  await expectMessages(page, ["My parcel was refunded twice"]);
  await page.reload();
  await expectMessages(page, ["My parcel was refunded twice"]);
  await page.goBack();
  await expectRows(page, 1);
  assert.equal(await field.inputValue(), "refund");
});

test("Ctrl+K finds a conversation, a command, a customer, a setting and a guide", async (t) => {
  const { page, problems } = await fixture.openWorkspace(t, "supervisor");
  const find = async (text, name) => {
    await page.keyboard.press("Control+k");
    await page.getByRole("combobox", { name: "Find anything" }).fill(text);
    await page.getByRole("option", { name, selected: true }).waitFor();
    await page.keyboard.press("Enter");
  };
  await find("twice", "Zoë Keller");
  await expectMessages(page, ["My parcel was refunded twice"]);
  await find("REOPEN", "Reopen");
  await page.getByRole("button", { name: "Resolve", exact: true }).waitFor();
  await find("keller", "zoe@example.com");
  await page.getByRole("heading", { name: "Zoë Keller", level: 1 }).waitFor();
  await find("opening hours", "Opening hours");
  await page.waitForURL(/#\/settings\/hours/);
  await find("signature", "Email › Signature");
  await page.waitForURL(/setting=email.addresses.signature/);

  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Find anything" }).fill("zendesk");
  const [guide] = await Promise.all([page.waitForEvent("popup"), page.getByRole("option", { name: "Move from Zendesk" }).click()]);
  await guide.getByRole("heading", { name: "Move from Zendesk", level: 1 }).waitFor();
  assert.deepEqual(problems, []);
});

test("the page says when the results are incomplete", async () => {
  const { page } = fixture.agent;
  await page.route("**/v1/conversations:search", (route) => route.fulfill({ json: { incomplete: true } }), { times: 1 });
  await page.getByRole("searchbox").fill("parcel");
  await page.getByText("The results are incomplete.").waitFor();
  // The page asks again by itself.
  await page.locator(".conversation-row").first().waitFor();
});

test("Ctrl+K opens a field of the only queue or mailbox, and lets the person choose among several", async (t) => {
  for (const names of [["general"], ["general", "sales"]]) {
    const addresses = names.map((name) => ({ address: `${name}@demo.example` }));
    const email = { sender_address: "general@demo.example", addresses };
    await fixture.frontdesk.apply(JSON.stringify({ queues: names.map((name) => ({ name })), email }));
    const { page } = await fixture.openWorkspace(t, "supervisor");

    for (const [list, field] of [["Queues", "Longest wait"], ["Email", "Signature"]]) {
      await page.keyboard.press("Control+k");
      await page.getByRole("combobox", { name: "Find anything" }).fill(field);
      await page.getByRole("option", { name: `${list} › ${field}` }).first().click();
      if (names.length > 1) await page.getByRole("link", { name: "sales" }).click();

      await page.getByLabel(field, { exact: true }).and(page.locator(":focus")).waitFor();
      assert.match(page.url(), names.length > 1 ? /sales/ : /setting=/);
    }
  }
});
