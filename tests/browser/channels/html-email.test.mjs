// An email shows its subject, its formatting and its pictures. Hostile HTML runs and loads nothing.
// XSS_VECTORS may name a JSON file with a list of further attacks.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { expectEventually, findAccessibilityProblems, saveScreenshot } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { LONG_THREADS, startHtmlThread } from "../support/html-emails.mjs";
import { click, signInAndGoOnline } from "../support/user-actions.mjs";

const PIXEL = "R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7";
const EVIL = "https://evil.example/";
const ATTACKS = [
  `<script>alert(1)</script><img src=x onerror=alert(1)><svg onload=alert(1)><a href="java&#9;script:alert(1)">a</a>`,
  `<style>@import "${EVIL}";</style><link rel=stylesheet href=${EVIL}><p style="background:u\\72l(${EVIL})">a`,
  `<img srcset="${EVIL} 1x"><table background=${EVIL}><td>a</table><video poster=${EVIL}></video><object data=${EVIL}>`,
  `<base href=${EVIL}><form action=${EVIL}><input autofocus></form><iframe src=${EVIL}></iframe><p style="position:fixed">`,
  `<math><mtext><table><mglyph><style><!--</style><img title="--><img src=1 onerror=alert(1)>">`,
];

let agent;
/** Dialogs, and requests to other servers. */
const effects = [];

setUpFixture(
  async (openUsers) => {
    [agent] = await openUsers(1);
    agent.page.on("dialog", (dialog) => effects.push(dialog.message()) && dialog.dismiss());
    await agent.context.route(
      (url) => url.origin !== new URL(frontdesk.workspace).origin,
      (route) => effects.push(route.request().url()) && route.fulfill({ body: Buffer.from(PIXEL, "base64") }),
    );
    await signInAndGoOnline(agent, frontdesk, "agent");
  },
  { settings: LONG_THREADS },
);

const openConversation = (id) => agent.page.goto(new URL(`#/inbox/all/${id}`, frontdesk.workspace).href);
const lastEmail = () => agent.page.locator(".email-frame").last().frameLocator("iframe");
const pictureWidths = () => lastEmail().locator("img").evaluateAll((all) => all.map((one) => one.naturalWidth));

test("inline pictures show at once, remote ones and the history on request", async () => {
  const post = await startHtmlThread(frontdesk, "Ada");
  const parts = `--b\nContent-Type: text/html\n\n<h2>My lamp</h2><img src="cid:a"><img src="${EVIL}">
--b\nContent-Type: image/gif\nContent-ID: <a>\nContent-Transfer-Encoding: base64\n\n${PIXEL}\n--b--`;
  await openConversation(await post(parts, "multipart/related; boundary=b"));
  await expectEventually(pictureWidths, [1]);
  assert.deepEqual(effects, []);

  await click(agent, "Show pictures");
  await expectEventually(pictureWidths, [1, 1]);
  assert.deepEqual(effects.splice(0), [EVIL]);

  await post("<b>In blue</b><p>On 4 May, Shop wrote:</p><blockquote>Which colour?</blockquote>");
  await expectEventually(async () => (await lastEmail().locator("body").innerText()).trim(), "In blue");
  await click(agent, "Quoted text");
  await lastEmail().getByText("Which colour?").waitFor();
  await saveScreenshot(agent.page, "html-email");
  assert.deepEqual(await findAccessibilityProblems(agent.page, { iframes: false }), []);
});

test("the subject is in the row and above the thread, and can be edited", async () => {
  const { page } = agent;
  await page.locator(".conversation-row", { hasText: "Order of Ada" }).waitFor();

  await click(agent, "Edit the subject…");
  await page.getByRole("textbox", { name: "Subject" }).fill("Blue lamp");
  await page.keyboard.press("Enter");

  await page.getByRole("heading", { name: "Blue lamp" }).waitFor();
  await page.locator(".conversation-row", { hasText: "Blue lamp" }).waitFor();
});

function findActiveParts(body) {
  const isActive = (element) =>
    element.matches("script, style, link, meta, base, form, input, iframe, object, embed, svg, math, video, img") ||
    element.getAttributeNames().some((name) => name.startsWith("on")) ||
    /position|url/.test(element.style.cssText) ||
    (element.href && !/^(https?|mailto|tel):/.test(element.href));
  return [...body.querySelectorAll("*")].filter(isActive).map((element) => element.outerHTML);
}

test("the sanitiser and the frame each stop hostile HTML", async () => {
  const further = process.env.XSS_VECTORS ? JSON.parse(await readFile(process.env.XSS_VECTORS, "utf8")) : [];
  const post = await startHtmlThread(frontdesk, "Eve");
  await openConversation(await post("Hello"));

  for (const [number, attack] of [...ATTACKS, ...further].entries()) {
    await post(`<h1>Attack ${number}.</h1>${attack}`);
    await lastEmail().getByText(`Attack ${number}.`).waitFor();
    const body = lastEmail().locator("body");
    assert.deepEqual(await body.evaluate(findActiveParts), [], attack);

    // As if the sanitiser had failed.
    await body.evaluate((element, html) => element.append(new Range().createContextualFragment(html)), attack);
  }

  await post("<b>The end</b>");
  await lastEmail().getByText("The end").waitFor();
  assert.deepEqual(effects, []);
});
