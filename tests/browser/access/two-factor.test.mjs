// An agent sets up a second factor and ends sign-ins. Then the site requires one from everybody.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectGoodPage, retryUntilPassing } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { enter, setUpApp } from "../support/two-factor.mjs";
import { click, signInOnPage } from "../support/user-actions.mjs";

let laptop;
let phone;

setUpFixture(async (openUsers) => {
  [laptop, phone] = await openUsers(2);
});

const signInAsAgent = (user) => signInOnPage(user, frontdesk, "agent", frontdesk.workspace);
const waitForSignInForm = (user) => user.page.getByRole("button", { name: "Forgot password?" }).waitFor();

test("signing out ends a copy of the token", async () => {
  await signInAsAgent(laptop);
  await laptop.page.locator(".status-button").click();
  const { token } = JSON.parse(await laptop.page.evaluate(() => localStorage.getItem("frontdesk:workspace:token")));
  await click(laptop, "Sign out");
  const useCopy = () => fetch(`${frontdesk.listen}/v1/customers`, { headers: { authorization: `Bearer ${token}` } });
  await retryUntilPassing(async () => assert.equal((await useCopy()).status, 401));
});

test("an agent sets up a second factor, ends a sign-in, and turns it off", async () => {
  const { password } = frontdesk.loginOf("agent");
  await signInAsAgent(phone);
  await signInAsAgent(laptop);
  await laptop.page.locator(".status-button").click();
  for (const button of ["Your profile", "2FA and sign-ins", "Set up"]) await click(laptop, button);
  await enter(laptop, "Current password", password);
  const codes = await setUpApp(laptop, "profile");
  await waitForSignInForm(phone);

  await signInAsAgent(phone);
  await enter(phone, "Verification code", "12345");
  await phone.page.getByRole("alert").getByText("This code is wrong").waitFor();
  await enter(phone, "Verification code", codes[0]);
  await phone.page.locator(".status-button").waitFor();

  await click(laptop, "Turn off");
  await enter(laptop, "Current password", password);
  await enter(laptop, "Verification code", codes[1]);
  await laptop.page.getByText("End this one").waitFor();
  await expectGoodPage(laptop, "factor-sign-ins");
  await click(laptop, "End this one");
  await waitForSignInForm(phone);
  await laptop.page.getByText("Off. An authenticator app").waitFor();
});

test("a site requires a second factor, and an administrator resets one", async () => {
  const { email } = frontdesk.loginOf("agent");
  const signInToSettings = () => signInOnPage(phone, frontdesk, "supervisor", `${frontdesk.listen}/#/settings/privacy`);
  await signInToSettings();
  await phone.page.getByLabel("Require two-factor authentication").check();
  await phone.page.getByRole("button", { name: /^Save/ }).click();
  await Promise.all([laptop, phone].map(waitForSignInForm));
  await signInToSettings();
  const codes = await setUpApp(phone, "sign-in");

  await assert.rejects(frontdesk.ctl("agents"), /add --code/);
  await laptop.page.goto((await frontdesk.ctl("agents", "invite", email, "--code", codes[0])).trim());
  await enter(laptop, "New password", "1234567890");
  await laptop.page.getByRole("alert").getByText("too easy to guess").waitFor();
  await enter(laptop, "New password", "a long enough password");
  await setUpApp(laptop, "invitation", { checksCodes: false });
  await laptop.page.locator(".status-button").waitFor();

  await phone.page.getByRole("link", { name: "Team members" }).click();
  await phone.page.getByRole("link", { name: email }).click();
  await click(phone, "Reset 2FA");
  await phone.page.getByRole("dialog").getByRole("button", { name: "Reset 2FA" }).click();
  await waitForSignInForm(laptop);
  const log = await frontdesk.ctl("audit", "--code", codes[1]);
  for (const action of ["set_up", "remove", "reset"]) assert.ok(log.includes(`${action}_two_factor`), log);
});
