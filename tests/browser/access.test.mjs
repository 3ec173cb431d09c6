// An administrator limits agents and API keys. A supervisor gets only the pages that they can use.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openAdminPage, saveDraft, signInToAdmin } from "./support/admin.mjs";
import { expectGoodPage } from "./support/browser.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";
import { click, openFeature, signIn } from "./support/user-actions.mjs";

let sam;
let alex;

setUpFixture(async (openUsers) => {
  [sam, alex] = await openUsers(2, { reducedMotion: "reduce" });
});

test("an administrator limits agents to their queues, and a key to 30 days", async () => {
  await signInToAdmin(sam, frontdesk);
  await openAdminPage(sam, "General");
  await sam.page.getByRole("switch", { name: "Limit agents to their own queues" }).check();
  await saveDraft(sam);
  assert.match(await frontdesk.ctl("config", "get"), /limit_agents_to_own_queues: true/);
  await openAdminPage(sam, "API keys");
  await click(sam, "Create a key");
  await sam.page.getByLabel("Name of the integration").fill("Importer");
  await sam.page.getByLabel("Expires").selectOption("In 30 days");
  await expectGoodPage(sam, "access-new-key");
  await click(sam, "Create");
  await sam.page.getByText("Never used · Valid until").waitFor();
});

test("a supervisor gets reports and blocked visitors, and no settings", async () => {
  const document = "agents: [{ email: agent@demo.example, name: Alex, role: supervisor }]";
  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document });
  await signIn(alex, frontdesk, "agent", "#/reports");
  await alex.page.getByRole("heading", { name: "Reports", level: 1 }).waitFor();
  await openFeature(alex, "Settings");
  await alex.page.getByRole("heading", { name: "Blocked visitors", level: 1 }).waitFor();
  assert.equal(await alex.page.getByRole("link", { name: "People" }).count(), 0);
  await expectGoodPage(alex, "access-supervisor");
  assert.deepEqual(alex.problems, []);
});
