// Visits every page in the navigation of the settings, light and dark, wide and narrow. With
// SCREENSHOT_DIR set, it saves a picture of each.

import assert from "node:assert/strict";
import { test } from "node:test";
import { signInToAdmin } from "./support/admin.mjs";
import {
  findAccessibilityProblems,
  retryUntilPassing,
  saveScreenshot,
} from "./support/browser.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";

const DOCUMENT = `
title: Harbour & Pine
origins: ["https://harbour-and-pine.example"]
widget:
  color: "#6b3fd0"
  texts: { en: { greetingTitle: "Fresh coffee?", greetingText: "Ask us about beans or orders." } }
calendars:
  - name: opening-hours
    zone: Europe/Berlin
    week: { mon-thu: ["09:00-18:00"], fri: ["09:00-12:30", "14:00-18:00"], sat: ["10:00-14:00"] }
    holidays: { 2030-12-24: ["09:00-12:00"], 2030-12-25: [] }
queues:
  - { name: general, title: General questions, hours: opening-hours, max_wait: 10m }
  - { name: sales, title: Wholesale, hours: opening-hours }
rules:
  - { name: Help at the checkout, on: visit, after: 15s, do: [{ invite: { a: { en: "Can I help?" } } }] }
  - { name: delivery, on: hand, do: [{ message: { en: We deliver within two days. } }] }
  - { name: Ask for a rating, on: resolved, do: [{ ask: rating }] }
webhooks:
  - { name: crm, url: "https://crm.example/frontdesk", events: [message, resolved] }
questions:
  - { name: rating, kind: stars, text: { en: "How was this chat?" } }
`;

let owner;
let pendingRequests = 0;

setUpFixture(async (openUsers) => {
  await frontdesk.apply(DOCUMENT);
  // The contrast of a colour cannot be measured during an animation.
  [owner] = await openUsers(1, { reducedMotion: "reduce" });
  owner.page.on("request", () => pendingRequests++);
  for (const end of ["requestfinished", "requestfailed"])
    owner.page.on(end, () => pendingRequests--);
  await signInToAdmin(owner, frontdesk);
});

/** Preact runs its effects in a timer after the frame. */
const nextFrame = (page) =>
  page.evaluate(() => new Promise((done) => requestAnimationFrame(() => setTimeout(done))));

/** Waits until the page has the answers to its requests, also to those that an answer causes. */
function waitForData(page) {
  return retryUntilPassing(async () => {
    for (let round = 0; round < 2; round += 1) {
      await nextFrame(page);
      assert.equal(pendingRequests, 0);
    }
  });
}

async function findPageProblems(page, name, width) {
  const problems = [];
  // A window as high as the page shows all of it to axe, and on the picture.
  const height = await page.evaluate(() => document.documentElement.scrollHeight);
  await page.setViewportSize({ width, height });
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    // The widget follows the scheme by an event, which comes with the next frame.
    await nextFrame(page);
    await saveScreenshot(page, `admin-${name}-${width}-${colorScheme}`);
    // The schemes differ only in their colours.
    const rules =
      colorScheme === "dark" ? { runOnly: ["color-contrast", "link-in-text-block"] } : {};
    const found = await findAccessibilityProblems(page, rules);
    problems.push(...found.map((problem) => `${name} ${colorScheme}: ${problem}`));
  }
  const pageWidth = await page.evaluate(() => document.documentElement.scrollWidth);
  return pageWidth > width ? [...problems, `${name} is ${pageWidth} px wide`] : problems;
}

for (const width of [1280, 390]) {
  test(`every page is accessible and fits into ${width} px`, async () => {
    const { page } = owner;
    const links = page.locator(".admin-sidebar .admin-page-links a");
    const addresses = await links.evaluateAll((all) => all.map((link) => link.hash));
    assert.ok(addresses.length >= 12);
    const problems = [];
    for (const address of addresses) {
      await page.setViewportSize({ width, height: 800 });
      if (width === 390) await page.locator(".admin-top-bar button").press("Enter");
      const link = page.getByRole("navigation").locator(`a[href="${address}"]`);
      await link.press("Enter");
      await links
        .and(page.locator(`[href="${address}"][aria-current]`))
        .waitFor({ state: "attached" });
      await waitForData(page);
      // The first row of a list stands for the others.
      await page.evaluate(() =>
        document.querySelector(".disclosure-list details")?.toggleAttribute("open", true),
      );
      await waitForData(page);
      problems.push(...(await findPageProblems(page, address.slice(2), width)));
    }
    assert.deepEqual([...problems, ...owner.problems], []);
  });
}
