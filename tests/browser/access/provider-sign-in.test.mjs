// Agents and supervisors sign in through a real OpenID provider.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { launchBrowser, openPage } from "../support/browser.mjs";
import { startFrontdesk } from "../support/frontdesk.mjs";
import {
  findFreePort,
  OIDC_CLIENT,
  signInAtProvider,
  signInWithoutPage,
  startOpenIdProvider,
  stubExternalRequests,
} from "../support/openid-provider.mjs";

const PROVIDER_ACCOUNTS = {
  lea: { email: "lea@acme.example", email_verified: true, name: "Lea", groups: ["leads"] },
  tom: { email: "tom@acme.example", email_verified: true, name: "Tom", groups: ["support"] },
  eve: { email: "eve@acme.example", email_verified: false, name: "Eve", groups: ["leads"] },
  joe: { email: "joe@acme.example", email_verified: true, name: "Joe", groups: ["cooks"] },
  kim: { email: "kim@acme.example", email_verified: true, name: "Kim", groups: ["support"] },
  alex: { email: "agent@demo.example", name: "Alex", groups: ["support"] },
  heir: { email: "heir@acme.example", email_verified: true, name: "Heir", groups: ["support"] },
};

let browser;
let frontdesk;
let provider;

before(async () => {
  const port = await findFreePort();
  const origin = `http://127.0.0.1:${port}`;
  [browser, provider] = await Promise.all([
    launchBrowser(),
    startOpenIdProvider(origin, PROVIDER_ACCOUNTS),
  ]);
  const settings = `
[gateway.oidc]
issuer = "${provider.issuer}"
client_id = "${OIDC_CLIENT.id}"
client_secret = "${OIDC_CLIENT.secret}"
public_address = "${origin}"
label = "Acme"
scopes = ["openid", "email", "profile", "groups"]
create_accounts = true
trusted_domains = ["demo.example"]
grants = [
  { site = "demo", role = "supervisor", claim = "groups", values = ["leads"] },
  { site = "demo", role = "agent", claim = "groups", values = ["support"] },
]
`;
  frontdesk = await startFrontdesk({ settings, listen: `127.0.0.1:${port}` });
});

after(async () => {
  await browser?.close();
  await frontdesk?.stop();
  await provider?.stop();
});

const expectAlert = ({ page }, hasText) => page.getByRole("alert").filter({ hasText }).waitFor();

test("an agent signs in with the provider and stays signed in", async () => {
  const agent = await openProviderUser();
  const addresses = recordAddresses(agent.page);
  await agent.page.goto(frontdesk.workspace);
  await agent.page.getByRole("link", { name: "Sign in with Acme" }).click();
  await signInAtProvider(agent.page, "tom");
  await agent.page.locator(".status-button").waitFor();
  assert.equal(agent.page.url(), `${frontdesk.workspace}#/`);
  await agent.page.reload();
  await agent.page.locator(".status-button").waitFor();
  // No address contained a token (its first two parts begin with "eyJ", which a random code may
  // contain too), and no cookie remains.
  assert.ok(
    addresses.every((address) => !/eyJ[\w-]+\.eyJ/.test(address)),
    addresses.join("\n"),
  );
  const cookies = await agent.context.cookies(frontdesk.workspace);
  assert.deepEqual(
    cookies.filter(({ name }) => name.includes("frontdesk")),
    [],
  );
  assert.deepEqual(agent.problems, []);
  await agent.context.close();
});

test("a supervisor returns to the wanted page, with the role of the provider's group", async () => {
  const supervisor = await signInThroughProvider("lea", `${frontdesk.workspace}#/live`);
  await supervisor.page.getByRole("heading", { name: "Live", level: 1 }).waitFor();
  assert.deepEqual(supervisor.problems, []);
  await supervisor.context.close();
});

test("a person confirms a call in the provider's window, which asks for the password again", async () => {
  const { page, context } = await signInThroughProvider("lea");
  await page.locator(".status-button").waitFor();
  const json = { code: "ERROR_CODE_PERMISSION_DENIED", reason: "recent_sign_in_required" };
  await page.route("**/v1/customers*", (route) => route.fulfill({ status: 403, json }), { times: 1 });
  await page.evaluate(() => location.assign("#/customers"));

  const opening = context.waitForEvent("page");
  await page.getByRole("dialog").getByRole("button", { name: "Sign in with Acme" }).click();
  const popup = await opening;
  const repeated = page.waitForResponse((response) => response.url().includes("/v1/customers") && response.ok());
  await popup.locator("input[name=login]").fill("lea");
  await popup.locator("input[name=password]").fill("anything");
  await popup.getByRole("button", { name: "Sign-in" }).click();

  await repeated;
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await context.close();
});

// The texts for these outcomes are tested in provider-sign-in.test.ts.
test("a refused person comes back with the reason", async () => {
  const unverified = await signInOverHttp("eve");
  const outsider = await signInOverHttp("joe");

  assert.equal(unverified.url.href, `${frontdesk.workspace}#sign-in=unverified`);
  assert.equal(outsider.url.href, `${frontdesk.workspace}#sign-in=not-allowed`);
});

test("a cancelled or repeated sign-in shows an error", async () => {
  const user = await openProviderUser();
  const { page } = user;
  await page.goto(frontdesk.workspace);
  await page.getByRole("link", { name: "Sign in with Acme" }).click();
  await page.getByRole("link", { name: "[ Cancel ]" }).click();
  await expectAlert(user, /rejected the sign-in/);
  assert.equal(page.url(), `${frontdesk.workspace}#/`);
  const callback = new URL("/auth/oidc/callback?code=x&state=y", frontdesk.workspace);
  await page.goto(callback.href);
  await expectAlert(user, /started on another page/);
  await user.context.close();
});

test("an account stays with its person after a change of email address", async () => {
  const kim = await signInAndGetAccountId("kim");
  PROVIDER_ACCOUNTS.kim.email = "kim.new@acme.example";
  assert.equal(await signInAndGetAccountId("kim"), kim, "the account must stay the same");

  // The email address now belongs to another person.
  PROVIDER_ACCOUNTS.heir.email = "kim@acme.example";
  const heir = await signInOverHttp("heir");
  assert.equal(heir.url.hash, "#sign-in=not-allowed");
  const log = JSON.parse(await frontdesk.ctl("-o", "json", "audit", "--subject", kim));
  const rejected = log.filter((record) => record.action === "rejected_sign_in");
  assert.deepEqual(
    rejected.map((record) => record.details.subject),
    ["heir"],
  );
  assert.equal(log.filter((record) => record.action === "link_provider").length, 1);
  assert.equal(log.filter((record) => record.action === "sign_in").length, 2);

  // The new person can sign in only after a supervisor has released the account.
  const output = await frontdesk.ctl("agents", "unlink-provider", "kim@acme.example");
  assert.match(output, /no longer linked to kim of http/);
  assert.equal(await signInAndGetAccountId("heir"), kim);
});

test("an unverified address of a trusted domain needs the account's password once", async () => {
  const user = await signInThroughProvider("alex");
  await expectAlert(user, /not linked/);

  const { email, password } = frontdesk.loginOf("agent");
  await user.page.locator("input[name=email]").fill(email);
  await user.page.locator("input[name=password]").fill(password);
  await user.page.getByRole("button", { name: "Sign in", exact: true }).click();
  await user.page.locator(".status-button").waitFor();

  assert.deepEqual(user.problems, []);
  await user.context.close();
  await signInAndGetAccountId("alex");
});

/** Signs in through the provider and returns the id of the account. */
async function signInAndGetAccountId(login) {
  const { url, request } = await signInOverHttp(login);
  assert.equal(url.hash, "#sign-in=ok");
  const answer = await request(`${frontdesk.listen}/auth/oidc/token`, { method: "POST" });
  const [, claims] = (await answer.json()).token.split(".");
  return JSON.parse(Buffer.from(claims, "base64url").toString()).sub;
}

function signInOverHttp(login) {
  return signInWithoutPage(`${frontdesk.listen}/auth/oidc/start`, login);
}

async function signInThroughProvider(login, address = frontdesk.workspace) {
  const user = await openProviderUser();
  await user.page.goto(address);
  await user.page.getByRole("link", { name: "Sign in with Acme" }).click();
  await signInAtProvider(user.page, login);
  return user;
}

async function openProviderUser() {
  const user = await openPage(browser);
  await stubExternalRequests(user.context);
  return user;
}

function recordAddresses(page) {
  const addresses = [];
  page.on("request", (request) => addresses.push(request.url()));
  page.on("framenavigated", (frame) => addresses.push(frame.url()));
  return addresses;
}
