// Runs the WordPress recipes as printed on Debian's WordPress, with PHP's web server and a
// MariaDB of its own. The suite `slow/recipes` installs them.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { callApi } from "@frontdesk/client/api";
import { frontdesk, setUpFixture } from "../../browser/support/fixture.mjs";
import {
  expectAnonymousChat,
  expectChatFollowsSignIn,
  NAMES,
  prepareRecipes,
} from "../../browser/support/recipes.mjs";

const PASSWORD = "correct horse";
const START_TIMEOUT_MS = 120_000;
const runProgram = promisify(execFile);

const servers = [];
let folder;
let readRecipe;
let url;
let visitor;

setUpFixture(async (openUsers) => {
  folder = await mkdtemp(path.join(tmpdir(), "frontdesk-wordpress-"));
  readRecipe = await prepareRecipes(frontdesk);
  url = await startWordPress(await startDatabase());
  const plugin = "wp-content/mu-plugins/frontdesk.php";
  await writeFile(path.join(folder, "site", plugin), await readRecipe("wordpress", plugin));
  [visitor] = await openUsers(1);
});

after(async () => {
  for (const { child, exited } of servers) {
    child.kill("SIGKILL");
    await exited;
  }
  if (folder) await rm(folder, { recursive: true, force: true });
});

/** Resolves with the match of the first line on stderr that shows that the server is ready. */
function startServer(program, args, readyLine) {
  const child = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"] });
  const exited = once(child, "exit");
  servers.push({ child, exited });
  return new Promise((resolve, reject) => {
    const lines = [];
    const fail = () => reject(new Error(`${program} has not started:\n${lines.join("\n")}`));
    setTimeout(fail, START_TIMEOUT_MS).unref();
    exited.then(fail, reject);
    createInterface({ input: child.stderr }).on("line", (line) => {
      lines.push(line);
      if (readyLine.test(line)) resolve(line.match(readyLine));
    });
  });
}

/** Resolves with the path of its socket. It has an empty database named `test`. */
async function startDatabase() {
  const socket = path.join(folder, "mariadb.sock");
  const common = ["--no-defaults", `--datadir=${folder}/database`, `--user=${userInfo().username}`];
  await runProgram("mariadb-install-db", common);
  const access = [`--socket=${socket}`, "--skip-networking", "--skip-grant-tables"];
  await startServer("/usr/sbin/mariadbd", [...common, ...access], /ready for connections/);
  return socket;
}

/** Resolves with its address. It has the users `ada` and `bob`. */
async function startWordPress(socket) {
  const site = path.join(folder, "site");
  // PHP resolves links, so only a copy reads its own wp-config.php.
  const filter = (source) => !/wp-content|\.htaccess$/.test(source);
  await cp("/usr/share/wordpress", site, { recursive: true, filter });
  await mkdir(path.join(site, "wp-content/mu-plugins"), { recursive: true });
  await symlink("/var/lib/wordpress/wp-content/themes", path.join(site, "wp-content/themes"));
  await writeFile(path.join(site, "favicon.ico"), "");
  const [address] = await startServer("php", ["-S", "127.0.0.1:0", "-t", site], /http:[^)]+/);
  await writeFile(
    path.join(site, "wp-config.php"),
    `<?php
    const DB_NAME = 'test', DB_USER = 'root', DB_PASSWORD = '', DB_HOST = 'localhost:${socket}';
    const DB_CHARSET = 'utf8mb4', WP_HOME = '${address}', WP_SITEURL = '${address}';
    const WP_HTTP_BLOCK_EXTERNAL = true, DISABLE_WP_CRON = true;
    $table_prefix = 'wp_';
    require ABSPATH . 'wp-settings.php';`,
  );
  const install = `const WP_INSTALLING = true;
    function wp_new_blog_notification() {}
    require '${site}/wp-load.php';
    require ABSPATH . 'wp-admin/includes/upgrade.php';
    wp_install('Shop', 'admin', 'admin@shop.example', false);
    update_option('show_avatars', 0);
    foreach (json_decode($argv[1]) as $login => $name) {
      wp_insert_user(['user_login' => $login, 'user_pass' => '${PASSWORD}', 'display_name' => $name]);
    }`;
  await runProgram("php", ["-r", install, JSON.stringify(NAMES)]);
  return address;
}

test("the WordPress recipe signs users in and out", async () => {
  const { page, context, problems } = visitor;
  await expectChatFollowsSignIn(page, {
    async signIn(log) {
      const form = { log, pwd: PASSWORD };
      await context.request.post(`${url}/wp-login.php`, { form, maxRedirects: 0 });
      await page.goto(url);
    },
    async signOut() {
      await page.goto(await page.locator("#wp-admin-bar-logout a").getAttribute("href"));
      await page.waitForFunction(() => !document.cookie.includes("frontdesk_logout"));
    },
  });
  await expectAnonymousChat(page, url);
  assert.deepEqual(problems, []);
});

test("a WordPress user with the address of another customer gets nothing of theirs", async () => {
  const call = (method, request) => frontdesk.callAs("supervisor", method, request);
  const address = "kim@customer.example";
  const kim = await call("CreateCustomer", { addresses: [{ address, verified: true }] });
  // A shop's registration form does this, and sends no confirmation.
  const register = `require '${folder}/site/wp-load.php';
    echo wp_insert_user(['user_login' => 'eve', 'user_pass' => '${PASSWORD}', 'user_email' => '${address}']);`;
  const { stdout: eveId } = await runProgram("php", ["-r", register]);

  const post = (to, options) => visitor.context.request.post(to, { maxRedirects: 0, ...options });
  await post(`${url}/wp-login.php`, { form: { log: "eve", pwd: PASSWORD } });
  const identityToken = await (await post(`${url}/wp-admin/admin-ajax.php?action=frontdesk_identity`)).text();
  const { listen: baseUrl, siteKey } = frontdesk;
  const { token } = await callApi({ baseUrl }, "IssueVisitorToken", { siteKey, identityToken });
  const start = { firstMessage: { clientMsgId: "1", text: "Where is my order?" } };
  await post(`${baseUrl}/v1/frames`, { data: { frames: [{ id: 1, hello: { token } }, { id: 2, start }] } });

  const eve = await call("GetCustomer", { customerId: `external_id=${eveId}` });
  assert.deepEqual(eve.addresses, [{ address, channel: "email" }]);
  assert.deepEqual(await call("GetCustomer", { customerId: `email=${address}` }), kim);
});

test("the WooCommerce recipe shows a customer's orders, and only to Frontdesk", async () => {
  const call = (method, request) => frontdesk.callAs("supervisor", method, request);
  const webhooks = [{ name: "orders", format: "card", url: `${url}/?rest_route=/frontdesk/card` }];
  await call("ApplyConfiguration", { document: JSON.stringify({ webhooks }) });
  const { secret } = await call("CreateWebhookSecret", { name: "orders" });
  const plugin = "wp-content/mu-plugins/frontdesk-card.php";
  // Debian has no WooCommerce, so these lines stand in for it.
  const shop = `class WC_Order {
      function get_date_created() { return new DateTime('2026-03-03'); }
      function __call($name, $_) { return ['get_order_number' => '1042', 'get_items' => []][$name] ?? ''; }
    }
    function wc_get_orders($query) { return $query['customer_id'] === 900 ? [new WC_Order] : []; }
    function wc_get_order_status_name($status) { return 'Completed'; }`;
  const code = (await readRecipe("woocommerce", plugin)).replace("whsec_…", secret);
  await writeFile(path.join(folder, "site", plugin), code + shop);
  const { customerId } = await call("CreateCustomer", { externalId: "900" });
  const { sections } = await call("GetCard", { customerId, name: "orders" });
  assert.deepEqual([sections[0].title, sections[0].rows[1].value], ["#1042", "Completed"]);
  await call("CreateWebhookSecret", { name: "orders", expirePreviousIn: "0s" });
  assert.match((await call("GetCard", { customerId, name: "orders" })).error, /status 401/);
});
