// Shared setup for the tests of one file: one Frontdesk and one browser, started before the first
// test and stopped after the last one.

import { after, before } from "node:test";
import { launchBrowser, openPage } from "./browser.mjs";
import { startFrontdesk } from "./frontdesk.mjs";

/** Both are set once the tests run. Each test file has a process of its own. */
export let frontdesk;
export let browser;

/**
 * Starts everything before the tests and then calls `prepare` with `openUsers`, which opens several
 * pages, each in its own context.
 */
export function setUpFixture(prepare, frontdeskOptions) {
  before(async () => {
    frontdesk = await startFrontdesk(frontdeskOptions);
    browser = await launchBrowser();
    const users = [];
    const openUsers = async (count, options) => {
      const opening = Array.from({ length: count }, () => openPage(browser, options));
      const newUsers = await Promise.all(opening);
      users.push(...newUsers);
      return newUsers;
    };
    try {
      await prepare(openUsers);
    } catch (error) {
      // All tests of the file will fail now. Add the state of the pages to the error, because the
      // tests cannot report it.
      error.message += `\n${(await Promise.all(users.map(describePage))).join("\n")}`;
      throw error;
    }
  });
  after(async () => {
    await browser?.close();
    await frontdesk?.stop();
  });
}

/** The text of a page and the problems recorded on it. */
async function describePage({ page, problems }) {
  const snapshot = await page
    .locator("body")
    .ariaSnapshot({ timeout: 5_000 })
    .catch((error) => error.message);
  return [`== ${page.url()}`, snapshot, ...problems].join("\n");
}
