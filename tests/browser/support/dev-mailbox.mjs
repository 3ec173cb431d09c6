// Finds emails on the page `/mailbox/` of `frontdesk dev`.
//
// That page shows the newest email, but a test cannot know which one that is. Emails of different
// conversations leave in any order, so the acknowledgement of an earlier test may arrive last.

import assert from "node:assert/strict";
import { retryUntilPassing } from "./browser.mjs";

/**
 * Waits for an email that contains the text or pattern, and takes the newest one. `url` is a page
 * that keeps showing it, and `html` is its part of that page.
 */
export function waitForDevEmail({ mailbox }, wanted, waitMs) {
  const isWanted = (html) => (wanted instanceof RegExp ? wanted.test(html) : html.includes(wanted));
  const readPage = async (url) => (await fetch(url)).text();

  return retryUntilPassing(async () => {
    const list = await readPage(mailbox);
    for (const [, number] of list.matchAll(/href="\?email=(\d+)"/g)) {
      const url = `${mailbox}&email=${number}`;
      const [html] = (await readPage(url)).match(/<main.*<\/main>/s);
      if (isWanted(html)) return { url, html };
    }
    assert.fail(`no email contains "${wanted}":\n${list}`);
  }, waitMs);
}
