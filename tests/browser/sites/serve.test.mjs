// `frontdesk serve` with a real ACME authority: from one command to a chat over HTTPS.

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { after, test } from "node:test";
import tls from "node:tls";
import { callApi } from "@frontdesk/client/api";
import { expectGoodPage, expectMessages, launchBrowser, openPage, retryUntilPassing } from "../support/browser.mjs";
import { spawnFrontdesk, stopProcess } from "../support/frontdesk.mjs";
import { DOMAIN, startPebble } from "../support/pebble.mjs";
import { setUpApp } from "../support/two-factor.mjs";
import { startShop } from "../support/shop.mjs";
import { click, sendAgentMessage, setStatusOnline, startAcceptedChat } from "../support/user-actions.mjs";

const OWNER = { email: "kim@shop.example", password: "kettle marmot violin" };
const folder = await mkdtemp(`${tmpdir()}/frontdesk-serve-`);
after(() => rm(folder, { recursive: true }));

async function serve(t, data, { settings, port = 0 }, args = ["--domain", DOMAIN]) {
  const [file, log] = [`${folder}/frontdesk.toml`, []];
  await writeFile(file, settings);
  const running = await spawnFrontdesk(`${folder}/${data}`, `127.0.0.1:${port}`, ["serve", "--config", file, ...args], log);
  const stop = () => stopProcess(running);
  t.after(stop);
  return { ...running.ready, log, stop };
}

/** Rejects unless the certificate is valid now, for the domain, and from Pebble. */
async function readSerialNumber({ port, root }) {
  const socket = tls.connect({ host: "127.0.0.1", port, servername: DOMAIN, ca: root });
  await once(socket, "secureConnect");
  const { serialNumber } = socket.getPeerCertificate();
  socket.destroy();
  return serialNumber;
}

test("the printed link leads to a second factor and to a chat on another origin", async (t) => {
  const pebble = await startPebble(t, folder, 3600);
  pebble.settings += `\ncourier.public_url = "https://${DOMAIN}:${pebble.port}"`;
  const server = await serve(t, "first", pebble);
  const serialNumber = await readSerialNumber(pebble);
  const [browser, shop] = [await launchBrowser(), await startShop({ listen: server.url })];
  t.after(() => Promise.all([browser.close(), shop.stop()]));
  const options = { ignoreHTTPSErrors: true };
  const [owner, visitor] = [await openPage(browser, options), await openPage(browser, options)];
  const useLink = async ({ page }, password) => {
    await page.getByLabel("Name of your shop").fill("Tea & Co.");
    await page.getByLabel("Your website").fill(shop.url);
    await page.getByLabel("Your name").fill("Kim");
    await page.getByLabel("Email").fill(OWNER.email);
    await page.getByLabel("New password").fill(password);
    await click(page, "Create my desk");
  };
  for (const { page } of [owner, visitor]) await page.goto(server.setup);
  await useLink(owner, "1234567890");
  await owner.page.getByText("too easy to guess").waitFor();
  await expectGoodPage(owner, "setup");
  assert.ok(!(await readdir(server.data)).includes("backups"), "an empty server makes no backup");
  await useLink(owner, OWNER.password);
  await setUpApp(owner, "setup");
  await useLink(visitor, OWNER.password);
  await visitor.page.getByText("already used").waitFor();

  const tag = await owner.page.locator(".copy-input textarea").inputValue();
  await setStatusOnline(owner);
  await startAcceptedChat(visitor, owner, { demo: shop.addPage({ body: tag }) }, "Ada", "Hello?");
  await sendAgentMessage(owner, "Welcome!");
  await expectMessages(visitor.page, ["Hello?", "Welcome!"]);

  await owner.page.goto(`${server.url}/#/settings/start`);
  await owner.page.getByText("Choose a place for your backups").waitFor();
  await expectGoodPage(owner, "start-backup-place");
  await owner.page.getByRole("link", { name: "Show what to do" }).click();
  await owner.page.getByText("Copy of the encryption key").waitFor();
  assert.equal(await owner.page.getByText("At risk").count(), 3);
  await expectGoodPage(owner, "health-at-risk");

  await server.stop();
  assert.equal((await serve(t, "first", pebble)).setup, null);
  assert.equal(await readSerialNumber(pebble), serialNumber, "a restart orders no certificate");
});

test("the certificate is renewed without a restart", async (t) => {
  const pebble = await startPebble(t, folder, 15);
  await serve(t, "renewal", pebble);
  const first = await readSerialNumber(pebble);
  await retryUntilPassing(async () => assert.notEqual(await readSerialNumber(pebble), first));
});

test("a wrong domain and a closed port each give advice, and the server goes on", async (t) => {
  const { settings } = await startPebble(t, folder, 3600);
  for (const [domain, advice] of [
    ["suport.shop.example", /check the spelling of the domain/],
    [DOMAIN, /open port 443/],
  ]) {
    const { log, health } = await serve(t, domain, { settings }, ["--domain", domain]);
    await retryUntilPassing(() => assert.match(log.join("\n"), advice));
    assert.equal((await fetch(`http://${health}/readyz`)).status, 200);
  }
  await assert.rejects(serve(t, "url", { settings }, ["--domain", `https://${DOMAIN}`]), /exit code 2/);
});

test("a declared site behind a proxy has backups, and nothing of the demo", async (t) => {
  const settings = `desk.setup = { admin_email = "${OWNER.email}", admin_password = "${OWNER.password}" }`;
  const server = await serve(t, "proxy", { settings }, ["--domain", DOMAIN, "--behind-proxy"]);
  const baseUrl = `http://${server.listen}`;
  for (const page of ["mailbox", "demo"]) assert.equal((await fetch(`${baseUrl}/${page}/`)).status, 404);
  const { token } = await callApi({ baseUrl }, "SignIn", OWNER);
  const call = (method, request = {}) => callApi({ baseUrl, token }, method, request);
  await assert.rejects(call("RequestPasswordReset", { email: OWNER.email }), /email cannot be sent/);
  const fromLocalPage = await fetch(`${baseUrl}/v1/auth:issueVisitorToken`, {
    method: "POST",
    headers: { origin: "http://localhost:3000", "content-type": "application/json" },
    body: JSON.stringify({ siteKey: (await call("GetSetupStatus")).widgetKey }),
  });
  assert.equal(fromLocalPage.status, 403);
  await call("ApplyConfiguration", { document: `webhooks: [{ name: local, url: "${baseUrl}/livez" }]` });
  await call("CreateWebhookSecret", { name: "local" });
  assert.match(JSON.stringify(await call("TestWebhook", { name: "local" })), /not public/);
  await retryUntilPassing(async () => assert.match(`${await readdir(`${server.data}/backups`)}`, /Z$/));

  await server.stop();
  await assert.rejects(spawnFrontdesk(server.data, "127.0.0.1:0", ["dev"], []), /exit code 1/);
});
