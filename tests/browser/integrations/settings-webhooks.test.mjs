// A supervisor sets a webhook up on its page. The receiver is the example of @frontdesk/client.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { openAdminPage, openEntry, saveDraft, signInToAdmin } from "../support/admin.mjs";
import { expectEventually, expectGoodPage } from "../support/browser.mjs";
import { expectAccessibleAtAllSizes } from "../support/workspace-fixture.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { click, signIn } from "../support/user-actions.mjs";

const RECEIVER = fileURLToPath(
  new URL("../../../proto/clients/typescript/examples/webhook-receiver.mjs", import.meta.url),
);
let owner;
let supervisor;

setUpFixture(async (openUsers) => {
  [owner, supervisor] = await openUsers(2);
  await signInToAdmin(owner, frontdesk);
});

/** Gives the receiver's address, and the lines that it prints afterwards. */
async function startReceiver(t, secret) {
  const env = { ...process.env, WEBHOOK_SECRET: secret, PORT: "0" };
  const child = spawn(process.execPath, [RECEIVER], { env, stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => child.kill());
  const lines = [];
  createInterface({ input: child.stdout }).on("line", (line) => lines.push(line));
  await expectEventually(() => lines.length, 1);
  return { url: lines.shift().split(" ").at(-1), lines };
}

async function takeSecret(page) {
  const dialog = page.getByRole("dialog");
  const secret = await dialog.getByRole("textbox", { name: "Webhook secret" }).inputValue();
  await click(dialog, "Done");
  return secret;
}

test("a supervisor adds a webhook, sees it fail, and repairs it", async (t) => {
  const { page } = owner;
  const dialog = page.getByRole("dialog");
  const card = page.getByRole("region", { name: "our-crm" });
  await openAdminPage(owner, "Webhooks");
  await click(page, "Add webhook");
  await dialog.getByLabel("Name").fill("Our CRM");
  await dialog.getByLabel("Address").fill("http://0.0.0.0/frontdesk");
  await click(dialog, "Add");
  await card.getByText("Chosen events").first().click();
  await card.getByLabel("Conversation resolved").check();
  await saveDraft(owner);
  assert.match(await frontdesk.ctl("config", "get"), /events: \[message, resolved\]/);
  await click(card, "Create secret");
  const secret = await takeSecret(page);

  const chat = await frontdesk.connectVisitor(t).start({ text: "Größe 42?" });
  await card.getByText("This address is in a private network.").waitFor();
  await expectAccessibleAtAllSizes(owner, "webhook-failing");
  await click(card, "Skip failed events");
  await click(dialog, "Skip failed events");
  await card.getByText("Active", { exact: true }).waitFor();

  const receiver = await startReceiver(t, secret);
  const settings = await openEntry(owner, "Address and events");
  await settings.getByRole("textbox", { name: "Address" }).fill(receiver.url);
  await saveDraft(owner);
  await click(card, "Send a test");
  await card.getByText("The receiver accepted the test.").waitFor();
  await click(card, "Resend past events");
  await dialog.getByLabel("All events since").fill("2020-01-01");
  await click(dialog, "Resend past events");
  await expectEventually(() => receiver.lines, [`${chat.id}: Größe 42?`]);

  await click(card, "Replace secret");
  await dialog.getByLabel("End the previous secret at once").check();
  await click(dialog, "Create secret");
  assert.notEqual(await takeSecret(page), secret);
  await click(card, "Send a test");
  await card.getByRole("status").getByText("answered with the error 401").waitFor();
  assert.deepEqual(owner.problems, []);
});

test("a webhook can get only unread replies", async () => {
  const card = owner.page.getByRole("region", { name: "our-crm" });

  await card.getByText("Unread replies").click();
  await card.getByText("Report unread replies after").first().waitFor();
  await saveDraft(owner);

  assert.match(await frontdesk.ctl("config", "get"), /only_unread_after: 30s/);
  await expectAccessibleAtAllSizes(owner, "webhook-unread");
});

test("Live links to a webhook that is stuck", async () => {
  const { page } = supervisor;
  // A real webhook needs three days for this. The server's tests move its clock.
  const json = { webhooks: [{ name: "our-crm", state: "WEBHOOK_STATE_STUCK" }, { name: "other" }] };
  await page.route("**/v1/webhooks", (route) => route.fulfill({ json }));
  await signIn(supervisor, frontdesk, "supervisor", "#/live");
  const notice = page.getByRole("alert").filter({ hasText: "The webhook our-crm is stuck" });
  await notice.waitFor();
  await expectGoodPage(supervisor, "live-stuck-webhook");
  await notice.getByRole("link", { name: "Open webhooks" }).click();
  await page.getByRole("heading", { level: 2, name: "Webhooks", exact: true }).waitFor();
});
