// A seller comes from the operator's platform by a link, and switches between her two shops.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectGoodPage } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";

const OPERATOR_KEY = `fdo_${"5eed".repeat(12)}`;
const SHOPS = { tea: "Tea Shop", toys: "Toy Shop" };

let kim;
let stranger;
let link;

async function operate(path, body) {
  const headers = { Authorization: `Bearer ${OPERATOR_KEY}`, "Content-Type": "application/json" };
  const url = new URL(`/v1/operator/${path}`, frontdesk.workspace);
  const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
  assert.equal(response.status, 200);
  return response.json();
}

setUpFixture(
  async (openUsers) => {
    [kim, stranger] = await openUsers(2);
    const owner = { ownerEmail: "kim@seller.example", ownerName: "Kim", ownerPlatformId: "kim" };
    for (const [site, title] of Object.entries(SHOPS))
      await operate("sites", { site, title, ...owner });
    const { path } = await operate("sites/tea:createSignInLink", { platformId: "kim" });
    link = new URL(path, frontdesk.workspace).href;
  },
  { settings: `[desk]\noperator_key = "${OPERATOR_KEY}"\n` },
);

async function openSwitcher({ page }) {
  await page.locator(".status-button").click();
  const switcher = page.locator(".status-menu").getByLabel("Site");
  await switcher.waitFor();
  return switcher;
}

test("the link opens the workspace, and the menu leads to the other shop", async () => {
  await kim.page.goto(link);
  const switcher = await openSwitcher(kim);
  assert.deepEqual(await switcher.locator("option").allTextContents(), Object.values(SHOPS));
  assert.equal(await switcher.inputValue(), "tea");
  assert.doesNotMatch(kim.page.url(), /platform=/);
  await expectGoodPage(kim, "site-switcher");

  await switcher.selectOption("toys");
  await switcher.waitFor({ state: "detached" });

  assert.equal(await (await openSwitcher(kim)).inputValue(), "toys");
  await kim.page.reload();
  assert.equal(await (await openSwitcher(kim)).inputValue(), "toys");
});

test("a used link says what to do", async () => {
  await stranger.page.goto(link);

  await stranger.page.getByText("This link has expired or was already used.").waitFor();
  await expectGoodPage(stranger, "used-platform-link");
});
