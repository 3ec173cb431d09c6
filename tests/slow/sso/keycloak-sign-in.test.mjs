// People sign in through the real Keycloak, with the handbook's recipe. Frontdesk can reach it only
// through the proxy of HTTPS_PROXY.

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { pipeline } from "node:stream";
import { after, before, test } from "node:test";
import { callApi } from "@frontdesk/client/api";
import { expectGoodPage, launchBrowser, openPage } from "../../browser/support/browser.mjs";
import { startFrontdesk } from "../../browser/support/frontdesk.mjs";
import { startKeycloak } from "../../browser/support/keycloak.mjs";
import { findFreePort } from "../../browser/support/openid-provider.mjs";
import { computeCode } from "../../browser/support/two-factor.mjs";

const RECIPES = new URL("../../../services/docs/operate/sso-providers.md", import.meta.url);
/** Its signs must survive the encoding of Basic authentication. */
const CLIENT_SECRET = "only~for.this+test/0123=";
const PASSWORD = "correct horse";
const LIKE_ENTRA = ['trusted_domains = ["demo.example"]', 'scopes = ["openid", "profile"]'];
const INVITE_AGENT = { account: "agent@demo.example", purpose: "PASSWORD_LINK_PURPOSE_INVITATION" };

const folder = await mkdtemp(path.join(tmpdir(), "frontdesk-keycloak-"));
const secretFile = path.join(folder, "secret");
const listen = `127.0.0.1:${await findFreePort()}`;
let browser;
let keycloak;
let proxy;

before(async () => {
  keycloak = await startKeycloak(folder, describeRealm());
  browser = await launchBrowser();
  proxy = createServer().on("connect", tunnelToLoopback).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  process.env.HTTPS_PROXY = `http://localhost:${proxy.address().port}`;
});

after(async () => {
  proxy?.close();
  await browser?.close();
  await keycloak?.stop();
  await rm(folder, { recursive: true });
});

test("Keycloak's groups decide who signs in, and in which role", async (t) => {
  const frontdesk = await startWithRecipe(t);

  const lead = await signIn(t, `${frontdesk.workspace}#/live`, "lea");
  await lead.getByRole("heading", { name: "Live", level: 1 }).waitFor();

  await expectAlert(await signIn(t, frontdesk.workspace, "joe"), /not allowed/);
  await expectAlert(await signIn(t, frontdesk.workspace, "eve"), /not verified/);
});

test("a key disables a leaver whom Keycloak still signs in", async (t) => {
  const frontdesk = await startWithRecipe(t);
  const key = await frontdesk.ctl("bots", "create", "Directory", "--scope", "offboarding");
  const page = await signIn(t, frontdesk.workspace, "kim");
  await expectWorkspace(page);

  const directory = { baseUrl: frontdesk.listen, token: key.trim() };
  await callApi(directory, "DisableAccount", { account: "kim@demo.example" });

  await chooseKeycloak(page);
  await expectAlert(page, /is disabled/);
});

test("a new client secret needs no restart", async (t) => {
  const frontdesk = await startWithRecipe(t);
  await writeFile(secretFile, "outdated");
  const page = await signIn(t, frontdesk.workspace, "kim");
  await expectAlert(page, /could not be trusted/);

  await writeFile(secretFile, CLIENT_SECRET);
  await chooseKeycloak(page);

  await expectWorkspace(page);
});

test("without email_verified, an existing account needs its invitation", async (t) => {
  const frontdesk = await startWithRecipe(t, "like-entra", [
    ...LIKE_ENTRA,
    'password_sign_in_emails = ["supervisor@demo.example"]',
  ]);
  await expectWorkspace(await signIn(t, frontdesk.workspace, "kim"));
  await expectAlert(await signIn(t, frontdesk.workspace, "agent"), /not linked/);

  const { token } = await frontdesk.callAs("supervisor", "CreatePasswordLink", INVITE_AGENT);
  const invitation = `${frontdesk.workspace}#link=${token}`;
  const invited = await visit(t, invitation);
  await invited.page.getByText("Sign in as agent@demo.example").waitFor();
  await expectGoodPage(invited, "invitation-with-sso");

  const anybody = { baseUrl: frontdesk.listen };
  const withPassword = callApi(anybody, "UsePasswordLink", { token, password: CLIENT_SECRET });
  await assert.rejects(withPassword, { status: 403 });
  await expectAlert(await signIn(t, invitation, "supervisor"), /not linked/);

  await expectWorkspace(await signIn(t, invitation, "agent"));
  await expectWorkspace(await signIn(t, frontdesk.workspace, "agent"));
  await assert.rejects(callApi(anybody, "ReadPasswordLink", { token }), { status: 404 });
});

test("an invitation does not avoid 2FA", async (t) => {
  const frontdesk = await startWithRecipe(t, "like-entra", LIKE_ENTRA);
  const call = await frontdesk.createCaller("agent");
  const { password } = frontdesk.loginOf("agent");
  const { details } = await call("SetUpOwnTwoFactor", { password }).catch((error) => error);
  await call("SetUpOwnTwoFactor", { password, code: computeCode(details.secret) });

  const { token } = await frontdesk.callAs("supervisor", "CreatePasswordLink", INVITE_AGENT);
  const page = await signIn(t, `${frontdesk.workspace}#link=${token}`, "agent");

  await expectAlert(page, /not linked/);
});

function describeRealm() {
  const mapper = (protocolMapper, name, config) => ({
    name,
    protocol: "openid-connect",
    protocolMapper,
    config: { "claim.name": name, "id.token.claim": "true", ...config },
  });
  const groups = mapper("oidc-group-membership-mapper", "groups", { "full.path": "false" });
  const email = mapper("oidc-usermodel-attribute-mapper", "email", { "user.attribute": "email" });
  const client = { secret: CLIENT_SECRET, redirectUris: [`http://${listen}/auth/oidc/callback`] };

  const user = (username, group) => ({
    username,
    firstName: username,
    lastName: "Müller",
    email: `${username}@demo.example`,
    emailVerified: true,
    enabled: true,
    groups: [group],
    credentials: [{ type: "password", value: PASSWORD }],
  });

  return {
    realm: "support",
    enabled: true,
    groups: ["support", "support-leads", "cooks"].map((name) => ({ name })),
    clients: [
      { ...client, clientId: "frontdesk", protocolMappers: [groups] },
      {
        ...client,
        clientId: "like-entra",
        // The scope `email` would add `email_verified`.
        defaultClientScopes: ["basic", "profile"],
        protocolMappers: [groups, email],
      },
    ],
    users: [
      ...["kim", "agent", "supervisor"].map((name) => user(name, "support")),
      user("lea", "support-leads"),
      user("joe", "cooks"),
      { ...user("eve", "support"), emailVerified: false },
    ],
  };
}

async function startWithRecipe(t, clientId = "frontdesk", furtherSettings = []) {
  const recipe = /## Keycloak.*?```toml(.*?)```/s
    .exec(await readFile(RECIPES, "utf8"))[1]
    .replace("login.example", keycloak.host)
    .replace('"frontdesk"', `"${clientId}"`)
    .replace("/etc/frontdesk/oidc-secret", secretFile)
    .replace("https://chat.example", `http://${listen}`)
    .replaceAll('"shop"', '"demo"');
  const settings = [recipe, `ca = "${keycloak.certificate}"`, ...furtherSettings].join("\n");

  await writeFile(secretFile, `${CLIENT_SECRET}\n`);
  const frontdesk = await startFrontdesk({ settings, listen });
  t.after(() => frontdesk.stop());
  return frontdesk;
}

function tunnelToLoopback(request, client) {
  client.write("HTTP/1.1 200 OK\r\n\r\n");
  const server = connect(Number(request.url.split(":")[1]), "127.0.0.1");
  pipeline(client, server, client, () => client.destroy());
}

async function visit(t, address) {
  const user = await openPage(browser, { ignoreHTTPSErrors: true });
  t.after(() => user.context.close());
  await user.page.goto(address);
  return user;
}

async function signIn(t, address, username) {
  const { page } = await visit(t, address);
  await chooseKeycloak(page);
  await page.locator("#username").fill(username);
  await page.locator("#password").fill(PASSWORD);
  await page.locator("#kc-login").click();
  return page;
}

function chooseKeycloak(page) {
  return page.getByText("Sign in with Keycloak").click();
}

function expectWorkspace(page) {
  return page.locator(".status-button").waitFor();
}

function expectAlert(page, hasText) {
  return page.getByRole("alert").filter({ hasText }).waitFor();
}
