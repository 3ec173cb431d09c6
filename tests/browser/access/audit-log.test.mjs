// An owner reads, filters and downloads the audit log.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { saveDraft, signInToAdmin } from "../support/admin.mjs";
import { expectEventually } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { click } from "../support/user-actions.mjs";

const HOSTILE_NAME = "=1+1 金";

let owner;

setUpFixture(async (openUsers) => {
  [owner] = await openUsers(1);
  await frontdesk.apply(
    `queues: [{ name: general }]\nagents: [{ email: agent@demo.example, name: "${HOSTILE_NAME}" }]`,
  );
  await signInToAdmin(owner, frontdesk);
});

const readSentences = () =>
  owner.page.locator(".audit-entries .disclosure-title").allTextContents();

async function openLog(query = "") {
  await owner.page.goto(`${frontdesk.workspace}#/settings/audit${query}`);
  await owner.page.getByRole("heading", { name: "Audit log" }).waitFor();
}

async function choose(button, text) {
  await owner.page.locator(".audit-filter").getByRole("button", { name: button }).click();
  await owner.page.locator("[role=combobox]:focus").fill(text);
  await owner.page.getByRole("option", { name: text }).click();
}

test("a long log comes in pages, and its download has all of it and no formula", async () => {
  const { page } = owner;
  const call = await frontdesk.createCaller("agent");
  for (let count = 0; count < 101; count += 1)
    await call("SetOwnEmailSignature", { text: `${count}` });
  await openLog("?action=set_email_signature");
  await choose("Everybody", "金");
  await expectEventually(
    () => new URL(page.url()).hash.includes("person=agent%40demo.example"),
    true,
  );
  await page.locator(".audit-entries[aria-busy=false]").waitFor();

  const [download] = await Promise.all([
    page.waitForEvent("download"),
    click(page, "Download CSV"),
  ]);
  const lines = (await readFile(await download.path(), "utf8")).trimEnd().split("\r\n");
  assert.equal(
    download.suggestedFilename(),
    "audit-log_agent@demo.example_set_email_signature.csv",
  );
  assert.equal(lines.length, 102);
  assert.ok(
    lines[1].includes(
      `,'${HOSTILE_NAME},Agent,'${HOSTILE_NAME} changed their own email signature,`,
    ),
    lines[1],
  );

  assert.equal((await readSentences()).length, 100);
  await click(page, "Show older entries");
  await expectEventually(async () => (await readSentences()).length, 101);
});

test("an entry names its conversation, and links to it", async () => {
  const call = await frontdesk.createCaller("supervisor");
  const form = {
    kind: "FIRST_MESSAGE_KIND_FORM",
    customer: { email: "ada@customer.example" },
    text: "Hello",
  };
  const { conversationId, reference } = await call("CreateConversation", form);
  await call("MarkUnread", { conversationId });
  await openLog("?action=mark_unread");
  await owner.page.getByText(`Sam marked conversation ${reference} as unread`).click();
  assert.equal(
    await owner.page.getByRole("link", { name: reference }).getAttribute("href"),
    `#/inbox/any/${conversationId}`,
  );
});

test("disabling somebody in Settings shows as that, also with filters", async () => {
  const { page } = owner;
  await page.goto(`${frontdesk.workspace}#/settings/people/agent@demo.example`);
  await page.locator("[data-setting='agents.disabled']").click();
  await saveDraft(owner);

  await openLog();
  await choose("All actions", "Somebody disabled a colleague");
  await expectEventually(readSentences, [`Sam disabled ${HOSTILE_NAME}`]);
  await page.getByLabel("To", { exact: true }).fill("2020-01-01");
  await page.getByText("No entry matches").waitFor();
  await page.getByLabel("To", { exact: true }).fill("");
  await expectEventually(readSentences, [`Sam disabled ${HOSTILE_NAME}`]);
  await choose("Everybody", "金");
  await page.getByText("No entry matches").waitFor();
  assert.deepEqual(owner.problems, []);
});
