// An administrator imports customers from Excel's CSV, and downloads them and the whole site.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { click } from "./support/user-actions.mjs";
import { expectAccessibleAtAllSizes, setUpWorkspaceFixture } from "./support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture("queues: [{ name: general }]");

async function download(page, control) {
  const [file] = await Promise.all([page.waitForEvent("download"), control.click()]);
  return readFile(await file.path(), "utf8");
}

test("customers come from a spreadsheet, and leave in both exports", async (t) => {
  const admin = await fixture.openWorkspace(t, "supervisor");
  const { page } = admin;
  const buffer = Buffer.from("Kunde;E-Mail;Plan\r\nMüller, Zoë;zoe@x.test;9 \x80\r\n;nonsense;\r\n", "latin1");
  await page.goto(`${fixture.frontdesk.workspace}#/customers`);

  await click(admin, "Import or export");
  await page.getByRole("menuitem", { name: "Import CSV" }).click();
  await page.getByLabel("CSV file").setInputFiles({ name: "list.csv", mimeType: "text/csv", buffer });
  await page.getByLabel("Kunde").selectOption("name");
  await expectAccessibleAtAllSizes(admin, "csv-mapping");
  await click(admin, "Import 2 rows");
  await page.getByText("New: 1. Updated: 0. Unchanged: 0. Skipped: 1.").waitFor();
  assert.match(await download(page, page.getByRole("button", { name: "Download full report" })), /^3,.*nonsense/m);
  await click(admin, "Done");
  await page.getByRole("link", { name: "Müller, Zoë" }).waitFor();

  await click(admin, "Import or export");
  const csv = await download(page, page.getByRole("menuitem", { name: "Export all as CSV" }));
  assert.match(csv, /"Müller, Zoë",zoe@x.test,.*,9 €/);

  await page.goto(`${fixture.frontdesk.workspace}#/settings/import`);
  const zip = await download(page, page.getByRole("button", { name: "Export everything" }));
  assert.match(zip, /^PK.*site\.yaml.*records\.jsonl.*zoe@x\.test/s);
});

test("the old path of an imported article redirects to its language", async () => {
  const texts = [{ language: "en", title: "Refunds" }, { language: "de", title: "Erstattung" }];
  const article = { externalId: "1", oldPaths: ["/hc/de/articles/1-Erstattung"], article: { texts } };
  await fixture.frontdesk.callAs("supervisor", "ImportRecords", { records: [{ article }] });

  const answer = await fetch(new URL("/hc/de/articles/1", fixture.frontdesk.workspace));

  assert.equal(new URL(answer.url).pathname, "/help/demo/de/refunds");
});
