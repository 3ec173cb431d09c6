// An administrator limits agents and API keys. A supervisor gets only the pages that they can use.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openAdminPage, saveDraft, signInToAdmin } from "./support/admin.mjs";
import { expectGoodPage } from "./support/browser.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";
import { click, signInOnPage } from "./support/user-actions.mjs";

let sam;
let alex;

setUpFixture(async (openUsers) => {
  [sam, alex] = await openUsers(2, { reducedMotion: "reduce" });
});

test("an administrator limits agents to their queues, and a key to 30 days", async () => {
  await signInToAdmin(sam, frontdesk);
  await openAdminPage(sam, "People");
  await sam.page.getByRole("switch", { name: "Limit agents to their own queues" }).check();
  await saveDraft(sam);
  assert.match(await frontdesk.ctl("config", "get"), /limit_agents_to_own_queues: true/);
  await sam.page.goto(`${frontdesk.admin}#/sites`);
  await click(sam, "Create a key");
  await sam.page.getByLabel("Name of the program").fill("Importer");
  await sam.page.getByLabel("Expires").selectOption("In 30 days");
  await expectGoodPage(sam, "access-new-key");
  await click(sam, "Create");
  await sam.page.getByText("Never used · Valid until").waitFor();
});

test("a supervisor gets reports and blocked visitors, and no settings", async () => {
  const document = "agents: [{ email: agent@demo.example, name: Alex, role: supervisor }]";
  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document });
  await signInOnPage(alex, frontdesk, "agent", frontdesk.supervisor);
  const reports = alex.page.getByRole("link", { name: "Reports" });
  await reports.waitFor();
  assert.equal(await alex.page.getByRole("link", { name: "Settings" }).count(), 0);
  await reports.click();
  await openAdminPage(alex, "People");
  const links = await alex.page.getByRole("navigation").getByRole("link").allInnerTexts();
  assert.deepEqual(links, ["Reports", "People", "Console", "Board"]);
  await expectGoodPage(alex, "access-supervisor");
  assert.deepEqual(alex.problems, []);
});
