// A shop owner sets up a greeting, rules, questions and a canned reply in forms, and visitors see
// the result.

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addFromMenu,
  clickSave,
  openAdminPage,
  saveBar,
  saveDraft,
  signInToAdmin,
} from "../support/admin.mjs";
import {
  expectEventually,
  expectGoodPage,
  expectOnlyRejection,
  retryUntilPassing,
  saveScreenshot,
} from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { openWidget, submitStartForm } from "../support/user-actions.mjs";

const HANDWRITTEN_RULE = {
  name: "Gold customers",
  on: "started",
  when: { attributes: { plan: ["gold"] } },
  do: [{ priority: "5m" }, { tag: "gold" }],
};

let owner;
let visitor;
let page;

setUpFixture(async (openUsers) => {
  [owner, visitor] = await openUsers(2, { viewport: { width: 1280, height: 900 } });
  ({ page } = owner);
  const priorities = [{ name: "urgent", title: "Urgent", minutes: 240 }];
  await frontdesk.apply(
    JSON.stringify({
      queues: [{ name: "general" }],
      priorities,
      rules: [HANDWRITTEN_RULE],
    }),
  );
  await signInToAdmin(owner, frontdesk);
});

const click = (name) => page.getByRole("main").getByRole("button", { name }).click();
const textbox = (name) => page.getByRole("textbox", { name, exact: true });
const preview = () => page.frameLocator(".visitor-preview iframe");
const goToPage = (name) => openAdminPage(owner, name);

async function readSavedRule(name) {
  const { rules } = JSON.parse(await frontdesk.ctl("config", "get", "--output", "json"));
  return rules.find((rule) => rule.name === name);
}

test("a greeting reaches a visitor, and its results come back", async () => {
  await goToPage("Greetings");
  await click("Add greeting");
  await textbox("Text").fill("Looking for a lamp?");
  await preview().getByText("Looking for a lamp?").first().waitFor();
  const delay = page.getByRole("spinbutton", { name: "Show after" });
  assert.equal(await delay.inputValue(), "15");
  await delay.fill("1");
  await textbox("Pages").fill("/demo");
  await textbox("Pages").press("Enter");
  await saveDraft(owner);

  await visitor.page.goto(frontdesk.demo);
  await visitor.page.getByRole("button", { name: "Looking for a lamp?" }).click();
  await submitStartForm(visitor, "Emmy", "I want a refund");
  await retryUntilPassing(async () => {
    await goToPage("Rules");
    await goToPage("Greetings");
    await page.getByText("shown: 1 · clicks: 1 · chats: 1").waitFor({ timeout: 2_000 });
  }, 40_000);

  await page.getByRole("link", { name: "Looking for a lamp?" }).click();
  await page.getByRole("switch", { name: "Try a second text" }).check();
  await textbox("Text B").fill("Any questions?");
  await page.getByRole("spinbutton", { name: "Visitors who see no greeting" }).fill("20");
  await saveDraft(owner);
  assert.deepEqual(await readSavedRule("Greeting"), {
    name: "Greeting",
    on: "visit",
    after: "1s",
    when: { page: ["*/demo*"] },
    do: [
      {
        invite: {
          a: { en: "Looking for a lamp?" },
          b: { en: "Any questions?" },
          nothing: "20%",
        },
      },
    ],
  });
  await expectGoodPage(owner, "settings-greeting");
});

test("a new rule is tried on past chats, and a problem stands at its field", async () => {
  await goToPage("Rules");
  await click("Add rule");
  await textbox("Name").fill(HANDWRITTEN_RULE.name);
  await page.getByText("This name is already in use.").waitFor();
  await textbox("Name").fill("Refunds");
  await page.getByLabel("The rule runs when").selectOption("the customer writes");
  await addFromMenu(owner, "Add condition", "Words in the message");
  await textbox("Words in the message").and(page.locator(":focus")).waitFor();
  await page.keyboard.type("refund\n");
  await page.getByText("Would have fired once in the last 30 days").waitFor();
  await page.getByRole("list", { name: "Newest examples" }).getByText("Emmy").waitFor();

  await addFromMenu(owner, "Add action", "Add a tag");
  await clickSave(owner);
  await expectEventually(() => textbox("Add a tag").getAttribute("aria-invalid"), "true");
  await expectGoodPage(owner, "settings-rule");
  await textbox("Add a tag").fill("refund");
  await saveDraft(owner);
  await goToPage("Rules");
  await page
    .getByText(/^When the customer writes, if the message contains “refund”: send/)
    .waitFor();
});

test("a follow-up with an email of its own and a macro that snoozes are set up in forms", async () => {
  await goToPage("Rules");
  await click("Add rule");
  await textbox("Name").fill("Come back");
  await page.getByLabel("The rule runs when").selectOption("the conversation is resolved");
  await page.getByRole("spinbutton", { name: "After", exact: true }).fill("45");
  await addFromMenu(owner, "Add condition", "Number of the customer’s conversations");
  await page.getByRole("spinbutton", { name: "At least" }).fill("2");
  await click(/^Remove.*Send a message/);
  await addFromMenu(owner, "Add action", "Send an email");
  await textbox("Subject").fill("We miss you");
  await page.locator(".email-preview").getByText("Hello Emma,").waitFor();
  await page
    .getByText(/^45 days after a conversation is resolved, .* send the email “We miss you”/)
    .waitFor();
  await clickSave(owner);
  await page.getByText("Enter the address that your emails come from.").waitFor();
  await textbox("Your sender address").fill("shop@demo.example");
  await page.getByText("Would have fired 0 times in the last 30 days").waitFor();
  await saveScreenshot(page, "settings-follow-up");
  await saveDraft(owner);
  assert.deepEqual(await readSavedRule("Come back"), {
    name: "Come back",
    on: "resolved",
    after: "45days",
    when: { chats: "2.." },
    do: [{ email: "email" }],
  });

  await goToPage("Rules");
  await click("Add rule");
  await textbox("Name").fill("Your turn");
  await page.getByLabel("The rule runs when").selectOption("an agent picks it with /");
  await addFromMenu(owner, "Add action", "Snooze the conversation");
  await page
    .getByRole("combobox", { name: "Snooze the conversation" })
    .selectOption("Until the customer answers");
  await addFromMenu(owner, "Add action", "Move ahead in the queue");
  await page.getByRole("combobox", { name: "Move ahead in the queue" }).selectOption("Urgent");
  await saveScreenshot(page, "settings-macro");
  await saveDraft(owner);
  assert.deepEqual((await readSavedRule("Your turn")).do.slice(1), [
    { priority: "urgent" },
    { snooze: "reply" },
  ]);
});

test("the server accepts every template, and the review has one line for each rule", async () => {
  await goToPage("General");
  for (const name of ["English", "German"]) await page.getByRole("checkbox", { name }).check();
  for (const [name, count] of [
    ["Rules", 9],
    ["Questions", 1],
    ["CSAT survey", 1],
  ]) {
    for (let left = count; left > 0; left--) {
      await goToPage(name);
      const templates = page.locator(".rule-templates button");
      assert.equal(await templates.count(), left);
      await templates.first().click();
      await page.locator(".rule-editor").waitFor();
    }
  }
  await saveBar(owner).getByText("unsaved changes").click();
  const review = page.getByRole("dialog");
  const added = review.getByText("Added: Five common questions");
  await added.waitFor();
  assert.doesNotMatch(await review.innerText(), /How can we help|Where is my order|Subject/);
  await added.click();
  await review.getByText("Wo ist meine Bestellung?").waitFor();
  assert.doesNotMatch(await review.textContent(), /Spanish|French|Chinese/);
  await expectGoodPage(owner, "settings-review");
  await page.keyboard.press("Escape");
  await saveDraft(owner);
  await goToPage("Rules");
  await page.getByText("Would have fired").first().waitFor();
  await saveScreenshot(page, "settings-rules");
});

test("a changed quick reply answers a visitor, and its translation is marked as out of date", async () => {
  await goToPage("Questions");
  await page.getByRole("link", { name: /How can we help/ }).click();
  await textbox("Button 2").fill("Shipping");
  await textbox("Send a message").first().fill("Shipping is free.");
  await preview().getByText("Shipping", { exact: true }).waitFor();
  await expectGoodPage(owner, "settings-question");
  await saveDraft(owner);
  await page.reload();
  const notices = page.getByText("Out of date:");
  await notices.nth(1).getByRole("button", { name: "German" }).click();
  await textbox("Send a message").first().fill("Der Versand ist kostenlos.");
  await click("Still correct");
  await notices.waitFor({ state: "detached" });
  await saveDraft(owner);
  assert.doesNotMatch(await frontdesk.ctl("config", "get"), /outdated/);

  await visitor.page.evaluate(() => [localStorage.clear(), sessionStorage.clear()]);
  await openWidget(visitor, frontdesk.demo);
  await visitor.page.getByRole("button", { name: "Shipping", exact: true }).click();
  await visitor.page.getByRole("log").getByText("Shipping is free.").waitFor();
});

test("a canned reply is saved, and the handwritten rule is untouched", async () => {
  await goToPage("Canned replies");
  await click("Add canned reply");
  await textbox("Shortcut").fill("thanks");
  await textbox("Text").fill("Thank you, {name}!");
  await preview().getByText("Thank you, Emma!").first().waitFor();
  await saveDraft(owner);
  await goToPage("Canned replies");
  await page.getByText("Used 0 times in the last 30 days").waitFor();
  const message = { en: "Thank you, {name}!" };
  assert.deepEqual(await readSavedRule("thanks"), {
    name: "thanks",
    on: "hand",
    do: [{ message }],
  });
  assert.deepEqual(await readSavedRule(HANDWRITTEN_RULE.name), HANDWRITTEN_RULE);
  expectOnlyRejection(owner, 400);
  assert.deepEqual(visitor.problems, []);
});
