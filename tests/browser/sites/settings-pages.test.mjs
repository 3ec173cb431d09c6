// Visits every settings page and the form of every item, and compares their fields with the schema of
// the site's document. With SCREENSHOT_DIR set, it saves a picture of each kind of page.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { clickSave, saveBar, signInToAdmin } from "../support/admin.mjs";
import { findAccessibilityProblems, openPage, saveScreenshot } from "../support/browser.mjs";
import { browser, frontdesk, setUpFixture } from "../support/fixture.mjs";
import { holdCalls } from "../support/held-calls.mjs";
import { PICTURE } from "../support/samples.mjs";
import { click, signIn } from "../support/user-actions.mjs";

const SOURCES = "../../../services/web/src/workspace/settings";
/** The pages set these themselves, mostly when an item is added. */
const SET_BY_PAGES =
  /^((queues|calendars|fields|priorities|questions|webhooks|agents\.queues)\.name|agents\.email|email\.addresses\.address|webhooks\.format|outdated_translations|fields\.renamed_choices|actions\.tool(\.\w+)?|actions\.arguments\.choices\.action|queues\.when_\w+\.queue)$/;

let owner;
const shownSettings = [];
/** Such as "Assistant › Tests". */
const menuPaths = [];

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
  await page.locator(".page:not(:has(.skeleton, .page-section:empty)) h1").waitFor();
  const closedRow = page.locator(".disclosure-list > li:first-child > details:not([open]) > summary");
  for (const row of (await closedRow.all()).reverse()) await row.click();
  await page.locator(".disclosure-list > li:first-child:not(:has(.disclosure-body))").waitFor({ state: "detached" });
  shownSettings.push(...(await readAll("[data-setting]", "data-setting")));
}

/** Opens each entry of the menu, because only then its tabs show. */
async function listPages() {
  const hashes = [];
  for (const entry of await owner.page.locator(".settings .nav-item").all()) {
    await entry.click();
    await entry.and(owner.page.locator("[aria-current]")).waitFor();
    const title = (await entry.textContent()).trim();
    const tabs = owner.page.locator(".settings-content > .tabs > a");
    menuPaths.push(title, ...(await tabs.allTextContents()).map((tab) => `${title} › ${tab.trim()}`));
    hashes.push(await entry.getAttribute("href"), ...(await readAll(".settings-content > .tabs > a", "href")));
  }
  return new Set(hashes);
}

/** The forms of the items on the page that is shown. */
const listItems = (hash) => readAll(`.page a[href^="${hash}/"], .page-section .row-link`, "href");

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
  for (const hash of await listPages()) {
    const name = hash.split("/").at(-1);
    await visit(hash);
    problems.push(...(await findPageProblems(name)));
    for (const [index, item] of (await listItems(hash)).entries()) {
      await visit(item);
      if (index === 0) problems.push(...(await findPageProblems(`${name}-form`)));
    }
  }
  assert.deepEqual([...problems, ...owner.problems], []);
});

/** The first group of each match in the files of the product, its handbook and its clients. */
function searchRepository(pattern, ...files) {
  const cwd = new URL("../../..", import.meta.url);
  const lines = execFileSync("git", ["grep", "-hIi", "settings", "--", ...files], { cwd, encoding: "utf8", maxBuffer: 1e8 });
  return [...new Set([...lines.matchAll(pattern)].map((match) => match[1]))];
}

test("every link and every direction in the handbook leads to a page that exists", async () => {
  const link = /(?:#\/settings\/|\["settings", "|(?:settingsHref|openSettings)\(["`])([a-z-]+)/g;
  const linked = searchRepository(link, "services", "proto");
  const named = searchRepository(/\*\*Settings › ([^*\n]+)\*\*/g, "services/docs", "proto", "README.md");
  const pageList = await readFile(new URL(`${SOURCES}/page-list.ts`, import.meta.url), "utf8");

  assert.ok(linked.length > 10 && named.length > 10);
  assert.deepEqual(linked.filter((name) => !pageList.includes(`page("${name}",`)), []);
  assert.deepEqual(named.filter((path) => !menuPaths.includes(path)), []);
});

test("the menu fits a laptop without scrolling, and cuts no title in the languages with the longest", async () => {
  for (const locale of ["de", "es", "fr"]) {
    const user = await openPage(browser, { locale, viewport: { width: 1366, height: 650 } });
    await signIn(user, frontdesk, "supervisor", "#/settings");
    await user.page.locator(".settings-content h1").waitFor();
    await user.page.evaluate(() => document.fonts.ready);
    const overflowing = await user.page
      .locator(".settings-sidebar, .settings-sidebar .truncated")
      .evaluateAll((all) => all.filter((box) => box.scrollHeight > box.clientHeight || box.scrollWidth > box.clientWidth).map((box) => box.textContent));
    await user.context.close();
    assert.deepEqual(overflowing, [], locale);
  }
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
  const texts = { ...(await readTexts("texts")), ...(await readTexts("conversations/rules/texts")) };
  const hasName = (member) => ["field", "action", "condition"].some((kind) => `${kind}.${member}` in texts);
  // A text such as "field.items.list" names a member only under that parent.
  const unnamed = settings.filter((setting) => !hasName(setting.split(".").slice(-2).join(".")));
  const members = new Set(unnamed.map((setting) => setting.split(".").at(-1)));
  // The variants of a greeting are named by their letters.
  assert.deepEqual([...members].filter((member) => !hasName(member)), ["a", "b", "c", "d"]);
});

const TYPED_FIELDS = ".page :is(textarea, input:not([type=checkbox], [type=radio], [type=file], [type=search], [type=color])):enabled:not([readonly])";
/** These filter a list, try something out or start a crawl, so they hold no setting. */
const FIELDS_WITHOUT_SETTING = /\/(audit: (From|To)|email: Send a test email to|tests: Question|assistant: Website address)$/;

/**
 * Runs in the page. Types into each field without leaving it, and tells where the input has gone: into
 * the "draft", or "outside" of it but known to the page, which then warns before a reload.
 */
async function tryEachField(selector) {
  const render = () => new Promise((resolve) => setTimeout(resolve));
  const type = (field, value) => {
    field.value = value;
    field.dispatchEvent(new Event("input", { bubbles: true }));
    return render();
  };
  const found = [];
  for (let index = 0; index < document.querySelectorAll(selector).length; index += 1) {
    const field = document.querySelectorAll(selector)[index];
    const label = (field.labels[0]?.textContent ?? field.getAttribute("aria-label")).trim();
    const old = field.value;
    const value = { number: `${Number(old) + 7}`, date: "2031-03-07", time: "03:07" }[field.type] ?? `${old}x7.example`;
    await type(field, value);
    const isKnown = !dispatchEvent(new Event("beforeunload", { cancelable: true }));
    const discard = [...document.querySelectorAll(".save-bar button")].find((button) => button.textContent === "Discard");
    const kind = field.closest("form, .input-with-button")?.className;
    found.push({ index, kind, label, old, value, place: discard ? "draft" : isKnown ? "outside" : "lost" });
    if (discard) discard.click();
    else await type(field, old);
    await render();
  }
  return found;
}

/** Makes an edit on another page, so that there is something to save. */
async function editTitle(title) {
  await visit("#/settings/general");
  await owner.page.locator("[data-setting=title]").fill(title);
}

const readDocument = async () => (await frontdesk.callAs("supervisor", "GetConfiguration", {})).json;

test("no field of any page loses its input to a reload, or behind a Saved", async () => {
  const { page } = owner;
  const fields = [];
  const hashes = await listPages();
  // The loop also visits the addresses that it adds.
  for (const hash of hashes) {
    await visit(hash);
    for (const item of await listItems(hash)) hashes.add(item);
    for (const field of await page.evaluate(tryEachField, TYPED_FIELDS))
      if (!FIELDS_WITHOUT_SETTING.test(`${hash}: ${field.label}`)) fields.push({ hash, ...field });
  }
  const lost = fields.filter(({ place }) => place === "lost");
  assert.ok(fields.length > 100);
  assert.deepEqual(lost.map(({ hash, label }) => `${hash}: ${label}`), []);

  // Saving takes time, so this tries one field of each page's forms, lists and other controls.
  const withKind = (field) => [`${field.hash.split("/")[2]} ${field.kind}`, field];
  const outside = new Map(fields.filter(({ place }) => place === "outside").map(withKind));
  assert.ok(outside.size > 5);
  for (const { hash, index, label, old, value } of outside.values()) {
    const title = `Before ${label}`.slice(0, 60);
    const countValue = async () => (await readDocument()).split(value).length;
    const countBefore = await countValue();
    await editTitle(title);
    await visit(hash);
    const field = page.locator(TYPED_FIELDS).nth(index);
    const type = (element, text) => {
      element.value = text;
      element.dispatchEvent(new Event("input", { bubbles: true }));
    };
    await field.evaluate(type, value);

    await clickSave(owner);

    const outcome = page.locator(".toast, .save-bar-problems").getByText(/Saved|Nothing was saved/).first();
    const text = await outcome.innerText();
    if (text.startsWith("Saved.")) assert.ok((await countValue()) > countBefore, `${hash}: ${label}`);
    else if (text.startsWith("Saved, except")) await field.evaluate(type, old);
    else await click(saveBar(owner), "Discard");
    // The next round must not find this round's toast.
    await page.reload();
  }
});

test("Save waits for a picture that is still uploading", async () => {
  await editTitle("With a new logo");
  await visit("#/settings/widget");
  const before = JSON.parse(await readDocument()).widget?.team_picture;
  const release = await holdCalls(owner.page, "**/v1/images");
  const picture = { name: "team.png", mimeType: "image/png", buffer: PICTURE };
  await owner.page.locator("[data-setting='widget.team_picture'] [type=file]").setInputFiles(picture);

  await clickSave(owner);
  await saveBar(owner).locator(".spinner").waitFor();
  release();

  await owner.page.getByText("Saved.").waitFor();
  assert.notEqual(JSON.parse(await readDocument()).widget.team_picture, before);
});
