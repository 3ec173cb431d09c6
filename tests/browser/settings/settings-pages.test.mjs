// Visits every settings page and the form of every item, and compares their fields with the schema of
// the site's document. With SCREENSHOT_DIR set, it saves a picture of each kind of page.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { signInToAdmin } from "../support/admin.mjs";
import { findAccessibilityProblems, saveScreenshot } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";

const SOURCES = "../../../services/web/src/workspace/settings";
/** The pages set these themselves, mostly when an item is added. */
const SET_BY_PAGES =
  /^((queues|calendars|fields|priorities|questions|webhooks|agents\.queues)\.name|agents\.email|email\.addresses\.address|webhooks\.format|outdated_translations|queues\.when_\w+\.queue)$/;

let owner;
const shownSettings = [];

setUpFixture(async (openUsers) => {
  await frontdesk.apply(await readFile(new URL("../support/whole-site.yaml", import.meta.url), "utf8"));
  [owner] = await openUsers(1);
  await signInToAdmin(owner, frontdesk);
});

const readAll = (selector, attribute) =>
  owner.page.locator(selector).evaluateAll((all, name) => all.map((one) => one.getAttribute(name)), attribute);

async function visit(hash) {
  const { page } = owner;
  await page.goto(frontdesk.workspace + hash);
  await page.evaluate(() => new Promise(requestAnimationFrame));
  await page.locator(".page:not(:has(.skeleton)) h1").waitFor();
  const closedRow = page.locator(".disclosure-list > li:first-child > details:not([open]) > summary");
  for (const row of (await closedRow.all()).reverse()) await row.click();
  await page.locator(".disclosure-list > li:first-child:not(:has(.disclosure-body))").waitFor({ state: "detached" });
  shownSettings.push(...(await readAll("[data-setting]", "data-setting")));
}

async function findPageProblems(name) {
  const { page } = owner;
  const content = page.locator(".settings-content");
  const problems = [];
  for (const [width, colorScheme] of [[390, "dark"], [1280, "light"]]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    // A window as high as the page shows all of it to axe, and on the picture.
    const hidden = await content.evaluate((box) => [box.scrollWidth - box.clientWidth, box.scrollHeight - box.clientHeight]);
    if (hidden[0] > 0) problems.push(`is wider than ${width} px`);
    await page.setViewportSize({ width, height: 800 + hidden[1] });
    await saveScreenshot(page, `settings-${name}-${width}`);
    problems.push(...(await findAccessibilityProblems(page)));
  }
  return problems.map((problem) => `${name}: ${problem}`);
}

test("every page is accessible and fits a telephone", async () => {
  const problems = [];
  for (const hash of await readAll(".settings .nav-item", "href")) {
    const name = hash.split("/").at(-1);
    await visit(hash);
    problems.push(...(await findPageProblems(name)));
    for (const [index, item] of (await readAll(`.page a[href^="${hash}/"]`, "href")).entries()) {
      await visit(item);
      if (index === 0) problems.push(...(await findPageProblems(`${name}-form`)));
    }
  }
  assert.deepEqual([...problems, ...owner.problems], []);
});

/** Such as `queues.max_wait`. An action without a value counts as a setting too. */
function listSettings(schema, path = []) {
  const words = path.at(-1) === "do" ? (schema.enum ?? [schema.const ?? []].flat()) : [];
  const inner = [schema.items, schema.additionalProperties, schema.oneOf, schema.anyOf].flat().filter(Boolean);
  return [
    ...[...Object.keys(schema.properties ?? {}), ...words].map((name) => [...path, name].join(".")),
    ...Object.entries(schema.properties ?? {}).flatMap(([name, member]) => listSettings(member, [...path, name])),
    ...inner.flatMap((member) => listSettings(member, path)),
  ];
}

test("every setting of the schema has a field, and a name for the list of changes", async () => {
  const settings = listSettings(await (await fetch(`${frontdesk.listen}/schemas/site.json`)).json());
  // All actions share one form, and so do all conditions and all email templates.
  const formOf = (setting) => `${setting}.`.replace(/^.*\.(do|when)\./, "$1.").replace(".thanks.", ".");
  const hasField = (setting) => shownSettings.some((shown) => formOf(shown).startsWith(formOf(setting)));
  assert.ok(settings.length > 200);
  assert.deepEqual(settings.filter((setting) => !hasField(setting) && !SET_BY_PAGES.test(setting)), []);
  const readTexts = async (folder) => JSON.parse(await readFile(new URL(`${SOURCES}/${folder}/en.json`, import.meta.url)));
  const texts = { ...(await readTexts("texts")), ...(await readTexts("rules/texts")) };
  const hasName = (member) => ["field", "action", "condition"].some((kind) => `${kind}.${member}` in texts);
  const members = new Set(settings.map((setting) => setting.split(".").at(-1)));
  // The variants of a greeting are named by their letters.
  assert.deepEqual([...members].filter((member) => !hasName(member)), ["a", "b", "c", "d"]);
});
