// An administrator replaces a generated password, and later confirms a sensitive action.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectGoodPage, retryUntilPassing } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { enter } from "../support/two-factor.mjs";
import { click, signInOnPage } from "../support/user-actions.mjs";

const PASSWORD = "plum orchard in the rain";

let kim;

setUpFixture(async (openUsers) => {
  [kim] = await openUsers(1);
});

const readToken = () => kim.page.evaluate(() => JSON.parse(localStorage.getItem("frontdesk:workspace:token"))?.token);

test("a generated password must be replaced before the workspace opens", async () => {
  const document = JSON.stringify({ agents: [{ email: "kim@demo.example", name: "Kim", role: "administrator" }] });
  const [login] = (await frontdesk.callAs("supervisor", "ApplyConfiguration", { document })).createdAccounts;

  await signInOnPage(kim, { loginOf: () => login }, "administrator", `${frontdesk.workspace}#/settings/keys`);
  await enter(kim, "New password", login.password);
  await kim.page.getByRole("alert").waitFor();
  assert.equal(await readToken(), undefined);
  await expectGoodPage(kim, "first-password");

  await enter(kim, "New password", PASSWORD);
  await kim.page.locator(".workspace").waitFor();
});

test("a sensitive action asks for the password once, and then continues", async () => {
  const { page } = kim;
  const oldToken = await readToken();
  // The gateway's own tests show when it gives this answer, which here would take 30 minutes.
  const details = { email: "kim@demo.example" };
  const json = { code: "ERROR_CODE_PERMISSION_DENIED", reason: "recent_sign_in_required", details };
  await page.route("**/v1/apiKeys", (route) => {
    const request = route.request();
    const isOld = request.method() === "POST" && request.headers().authorization === `Bearer ${oldToken}`;
    return isOld ? route.fulfill({ status: 403, json }) : route.fallback();
  });

  await click(kim, "Create a key");
  await page.getByLabel("Read conversations as a bot").check();
  await enter(kim, "Name of the integration", "Order bot");
  await enter(kim, "Current password", "a wrong password");
  await page.getByText("The current password is wrong.").waitFor();
  await expectGoodPage(kim, "sign-in-again");
  await enter(kim, "Current password", PASSWORD);

  assert.match(await page.getByRole("dialog").getByLabel("API key").inputValue(), /^fdk_/);
  const headers = { authorization: `Bearer ${oldToken}` };
  await retryUntilPassing(async () => assert.equal((await fetch(`${frontdesk.listen}/v1/customers`, { headers })).status, 401));
});
