// Checks the pages with axe-core and the sample data: light and dark, wide and on a telephone.
// settings-pages.test.mjs does the same for the settings.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, findAccessibilityProblems, ONLY_COLOURS, saveScreenshot } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import {
  acceptOffer,
  click,
  openWidget,
  sendAgentMessage,
  setStatusOnline,
  signIn,
  submitStartForm,
} from "../support/user-actions.mjs";

/** Each address, with something that shows once its data has arrived. */
const PAGES = {
  "inbox/all": ".conversation-row",
  "inbox/any?tags=none": ".empty-state",
  "search?q=order": "mark",
  live: "table",
  reports: "table",
  "reports/ratings": ".card",
  "reports/staffing": ".card",
  "reports/replay": ".card",
  "articles/sort": ".sorted-question",
  "articles/next": ".question-rows > li",
  "articles/assistant?replay=all": ".question-outcome",
  articles: ".article-list table",
  "articles/new?title=Tea&body=**Hot**": ".article-preview strong",
  reviews: ".figure-rows",
  rooms: ".rooms .nav-item",
  customers: ".row-link",
};
const LOOKS = [
  [390, "dark"],
  [1440, "dark", ONLY_COLOURS],
  [1440, "light"],
];

let visitor;
let sam;

setUpFixture(
  async (openUsers) => {
    [visitor, sam] = await openUsers(2);
  },
  { sample: true },
);

async function checkPage({ page }, name, selector) {
  await page.locator(selector).first().waitFor();
  const problems = [];
  for (const [width, colorScheme, options] of LOOKS) {
    await page.setViewportSize({ width, height: 844 });
    await page.emulateMedia({ colorScheme });
    await page.evaluate(() => new Promise(requestAnimationFrame));
    await expectEventually(() => page.locator(".skeleton").count(), 0);
    await saveScreenshot(page, `${name}-${width}-${colorScheme}`);
    const found = await findAccessibilityProblems(page, options);
    const isTooWide = (boxes) => boxes.some((box) => box.scrollWidth > box.clientWidth);
    if (await page.locator("html, main").evaluateAll(isTooWide)) found.push("scrolls sideways");
    problems.push(...found.map((problem) => `${name}, ${width}, ${colorScheme}: ${problem}`));
  }
  assert.deepEqual(problems, []);
}

test("the sign-in", async () => {
  await sam.page.goto(frontdesk.workspace);
  await checkPage(sam, "sign-in", "[name=email]").finally(() =>
    signIn(sam, frontdesk, "supervisor"),
  );
});

for (const [address, selector] of Object.entries(PAGES)) {
  test(`#/${address}`, async () => {
    await sam.page.goto(`${frontdesk.workspace}#/${address}`);
    await checkPage(sam, address.replace(/\W/g, "-"), selector);
  });
}

test("a customer's page, with its menu", async () => {
  await sam.page.locator(".row-link").first().click();
  await click(sam, "More actions");
  await checkPage(sam, "customer", ".customer-history a");
});

test("the help centre, the handbook, and an article in the widget", async () => {
  for (const path of ["docs/assistant/help-centre", "help/demo/de/refunds", "help/?q=order", "help/"]) {
    await visitor.page.goto(`${frontdesk.listen}/${path}`);
    await checkPage(visitor, path.replace(/\W/g, "-"), "h1");
  }
  await openWidget(visitor, frontdesk.demo);
  await visitor.page.locator(".help-card input").fill("refund");
  await visitor.page.locator(".help-card button", { hasText: "refund" }).first().click();
  await checkPage(visitor, "widget-article", ".article-body");
  await click(visitor, "Minimise chat");
});

test("a live chat, from the widget's home screen to the rating", async (t) => {
  const check = (user, name, selector) => t.test(name, () => checkPage(user, name, selector));
  await setStatusOnline(sam);
  await openWidget(visitor, frontdesk.demo);
  await check(visitor, "widget-home", "textarea");
  await submitStartForm(visitor, "Ada", "Hello there");
  await click(visitor, "Talk to a person");
  await check(sam, "offer", ".offer");
  await acceptOffer(sam, "Hello there");
  await sendAgentMessage(sam, "Hello, see https://example.com");
  await sam.page.keyboard.press("Alt+n");
  await sam.page.getByRole("textbox", { name: "Private note" }).fill("Kind");
  await sam.page.keyboard.press("Control+Enter");
  await check(sam, "conversation", "[data-message-kind=note]");
  await sam.page.keyboard.press("Control+k");
  await check(sam, "palette", "[role=option]");
  await sam.page.keyboard.press("Escape");
  await click(sam, "Resolve");
  await visitor.page.getByRole("radio", { name: "4 of 5" }).check();
  await check(visitor, "widget-rating", "[role=log]");
});
