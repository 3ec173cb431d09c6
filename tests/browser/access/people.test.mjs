// A supervisor invites a colleague, who joins, changes the own profile and blocks a visitor. Then
// the site limits what agents, API keys and supervisors may do.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openAdminPage, saveDraft } from "../support/admin.mjs";
import { expectGoodPage, expectOnlyRejection, openPage, retryUntilPassing } from "../support/browser.mjs";
import { browser, frontdesk, setUpFixture } from "../support/fixture.mjs";
import { click, openFeature, sendAgentMessage, setStatusOnline, signIn, startAcceptedChat } from "../support/user-actions.mjs";

const EMAIL = "kim@shop.example";

let supervisor;
let kim;
let visitor;
let link;

setUpFixture(async (openUsers) => {
  [supervisor, kim, visitor] = await openUsers(3);
});

async function expectOwnName({ page }, name) {
  await page.locator(".status-button").click();
  await page.locator(".status-menu").getByText(name).waitFor();
  await page.keyboard.press("Escape");
}

test("a supervisor invites a colleague", async () => {
  const { page } = supervisor;
  await signIn(supervisor, frontdesk, "supervisor", "#/settings/people");
  await click(supervisor, "Invite a colleague");
  await page.getByLabel("Email").fill(EMAIL);
  await page.getByLabel("Name").fill("Kim");
  await expectGoodPage(supervisor, "people-invite");
  await click(supervisor, "Create invitation");
  link = await page.getByRole("textbox", { name: "Link" }).inputValue();
  const email = await page.getByRole("link", { name: /my email app/ }).getAttribute("href");
  assert.ok(email.startsWith(`mailto:${EMAIL}?`) && email.includes(encodeURIComponent(link)), email);
  await expectGoodPage(supervisor, "people-link");
  await click(supervisor, "Done");
  await page.getByRole("link", { name: /Kim.*Invited/ }).waitFor();
});

test("the colleague joins with the link, which works once", async () => {
  await kim.page.goto(link);
  await kim.page.getByLabel("Your name").fill("Kim Novak");
  await kim.page.getByLabel("New password").fill("first password");
  await expectGoodPage(kim, "people-join");
  await click(kim, "Join the team");
  await expectOwnName(kim, "Kim Novak");
  assert.doesNotMatch(kim.page.url(), /link=/);
  await visitor.page.goto(link);
  await visitor.page.getByRole("alert").getByText("already used").waitFor();
  expectOnlyRejection(visitor, 404);
});

test("the supervisor changes what the colleague does", async () => {
  const { page } = supervisor;
  await page.getByRole("link", { name: /Kim Novak/ }).click();
  await page.getByLabel("Chats at the same time").fill("7");
  await page.getByLabel("German").check();
  await page.getByRole("textbox", { name: "Skills" }).fill("Tax Law");
  await page.keyboard.press("Enter");
  await page.getByLabel("Level in Tax Law").selectOption("5");
  await expectGoodPage(supervisor, "people-person");
  await page.getByRole("button", { name: /^Save/ }).click();
  await retryUntilPassing(async () => assert.match(await frontdesk.ctl("config", "get"), /tax-law: 5/));
});

test("a chat goes on after a new name, picture and password", async () => {
  const { page } = kim;
  await setStatusOnline(kim);
  await startAcceptedChat(visitor, kim, frontdesk, "Mallory", "Hello");
  await page.locator(".status-button").click();
  await click(kim, "Your profile");
  await click(kim, "Change password");
  await page.getByLabel("Current password").fill("a wrong password");
  await page.getByLabel("New password").fill("second password");
  await click(kim, "Save password");
  await page.getByRole("alert").getByText("The current password is wrong.").waitFor();
  expectOnlyRejection(kim, 403);
  await expectGoodPage(kim, "people-password");
  await page.getByLabel("Current password").fill("first password");
  await click(kim, "Save password");
  await page.getByText("Your password is changed.").waitFor();

  const dialog = page.getByRole("dialog", { name: "Your profile" });
  const picture = { name: "me.png", mimeType: "image/png", buffer: await visitor.page.screenshot() };
  await dialog.locator("input[type=file]").setInputFiles(picture);
  await dialog.locator("img[src^='data:']").waitFor();
  await dialog.getByLabel("Your name").fill("Kim N.");
  await expectGoodPage(kim, "people-profile");
  await click(kim, "Save");
  await expectOwnName(kim, "Kim N.");
  await sendAgentMessage(kim, "How can I help?");
  await visitor.page.getByRole("log").getByText("How can I help?").waitFor();
  // The page repeats a call that was on its way with the old token.
  expectOnlyRejection(kim, 401);
});

test("the agent blocks the visitor, and the supervisor lifts the block", async () => {
  await click(kim, "More actions");
  await kim.page.getByRole("menuitem", { name: "Block" }).click();
  await kim.page.getByRole("dialog").getByLabel("Reason").fill("Insults");
  await expectGoodPage(kim, "people-block");
  await click(kim, "Block");
  await kim.page.getByText("Mallory is blocked.").waitFor();
  await visitor.page.getByRole("textbox", { name: "Write a message…" }).waitFor({ state: "hidden" });

  await supervisor.page.getByRole("main").getByRole("link", { name: "Spam" }).click();
  await supervisor.page.getByText("Insults").waitFor();
  await supervisor.page.getByText("Blocked by Kim N. until").waitFor();
  await expectGoodPage(supervisor, "people-list");
  await click(supervisor, "Unblock Mallory");
  await supervisor.page.getByText("Nobody is blocked").waitFor();
});

test("the form asks for a site only if the account exists in several", async () => {
  const { page } = visitor;
  // The server of this test has one site, so the first answer is made up.
  const details = { [frontdesk.site]: "Demo shop", other: "Other shop" };
  const reject = (route) => route.fulfill({ status: 409, json: { reason: "site_required", details } });
  await page.route("**/v1/auth:signIn", reject, { times: 1 });
  await page.goto(frontdesk.workspace);
  await page.getByLabel("Email").fill(EMAIL);
  await page.getByLabel("Password").fill("second password");
  assert.equal(await page.getByRole("radio").count(), 0);
  await click(visitor, "Sign in");
  await page.getByRole("radio", { name: "Demo shop" }).check();
  await expectGoodPage(visitor, "people-sites");
  await click(visitor, "Sign in");
  await expectOwnName(visitor, "Kim N.");
  expectOnlyRejection(visitor, 409);
  assert.deepEqual([...supervisor.problems, ...kim.problems], []);
});

test("an administrator limits agents to their queues, and a key to 30 days", async () => {
  await openAdminPage(supervisor, "Security and privacy");
  await supervisor.page.getByRole("switch", { name: "Limit agents to their own queues" }).check();
  await saveDraft(supervisor);
  assert.match(await frontdesk.ctl("config", "get"), /limit_agents_to_own_queues: true/);
  await openAdminPage(supervisor, "API keys");
  await click(supervisor, "Create a key");
  await supervisor.page.getByLabel("Name of the integration").fill("Importer");
  await supervisor.page.getByLabel("Import history (import)").check();
  await supervisor.page.getByLabel("Expires").selectOption("In 30 days");
  await expectGoodPage(supervisor, "access-new-key");
  await click(supervisor, "Create");
  await supervisor.page.getByText("Never used · Valid until").waitFor();
});

test("a supervisor gets reports and blocked visitors, and no settings", async () => {
  const alex = await openPage(browser);
  const document = "agents: [{ email: agent@demo.example, name: Alex, role: supervisor }]";
  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document });
  await signIn(alex, frontdesk, "agent", "#/reports");
  await alex.page.getByRole("heading", { name: "Reports", level: 1 }).waitFor();
  await openFeature(alex, "Settings");
  await alex.page.getByRole("heading", { name: "Blocked visitors", level: 2 }).waitFor();
  assert.equal(await alex.page.getByRole("link", { name: "Team members" }).count(), 0);
  assert.deepEqual(alex.problems, []);
});
