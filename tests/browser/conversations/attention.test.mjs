// The workspace makes sure that an agent notices what needs them: people who wait, offers, missed
// chats, and visitors who have left.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectGoodPage, retryUntilPassing, saveScreenshot } from "../support/browser.mjs";
import { findChatRow, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";
import { acceptOffer, openWidget, submitStartForm } from "../support/user-actions.mjs";

const fixture = setUpWorkspaceFixture(`
queues:
  - { name: general, offer_timeout: 5m }
  - { name: hurried, offer_timeout: 5s }
agents: [{ email: agent@demo.example, name: Alex, capacity: 30 }]
`);

const countTones = (page) => page.evaluate(() => window.toneCount);
const expectMoreTones = (page, count) =>
  retryUntilPassing(async () => assert.ok((await countTones(page)) > count));

test("signing in needs only the address and the password", async (t) => {
  const { page } = await fixture.openPage(t);
  await page.goto(fixture.frontdesk.workspace);
  await page.getByLabel("Password").waitFor();
  assert.equal(await page.locator("form input").count(), 2);
});

test("a wrong address leads to a page with a link to the workspace", async (t) => {
  const { page } = await fixture.openPage(t);
  const answer = await page.goto(`${fixture.frontdesk.listen}/no/page`);
  assert.equal(answer.status(), 404);
  await page.getByRole("link").click();
  await page.getByRole("button", { name: "Sign in" }).waitFor();
});

test("an agent sees how many people wait, and goes online with one click", async (t) => {
  const { page } = fixture.agent;
  await page.getByText("only while you are online").waitFor();
  await page.getByRole("button", { name: "Dismiss" }).click();
  await fixture.startChat(t, "Ada", "First in line");
  await fixture.startChat(t, "Emmy", "Second in line");
  await page.getByText("2 people are waiting").waitFor();
  await expectGoodPage(fixture.agent, "workspace-first-minute");
  await page.getByRole("button", { name: "Go online" }).click();
  await page.locator(".offer", { hasText: "First in line" }).waitFor();
});

test("after a reload, one click turns the sounds on", async (t) => {
  // Chromium takes each script of the test for an action of the user.
  const initScript = () => {
    let hasBeenActive = false;
    addEventListener("pointerdown", () => (hasBeenActive = true), true);
    Object.defineProperty(navigator, "userActivation", { get: () => ({ hasBeenActive }) });
  };
  const { page } = await fixture.openWorkspace(t, "agent", { initScript });
  const hint = page.getByRole("button", { name: "Sounds are off" });
  assert.equal(await hint.count(), 0);
  await page.reload();
  await hint.waitFor();
  await saveScreenshot(page, "workspace-sound-hint");
  await hint.click();
  await hint.waitFor({ state: "detached" });
  const count = await countTones(page);
  await fixture.startChat(t, "Ada", "Can you hear me?");
  await expectMoreTones(page, count);
});

test("an offer keeps ringing, and ends on all devices", async (t) => {
  const { page } = await fixture.openWorkspace(t, "agent");
  await fixture.startChat(t, "Grace", "Anybody there?");
  const offer = page.locator(".offer", { hasText: "Anybody there?" });
  await offer.waitFor();
  await expectMoreTones(page, await countTones(page));
  await acceptOffer(fixture.agent, "Anybody there?");
  await offer.waitFor({ state: "detached" });
  assert.equal(await page.getByRole("button", { name: "Missed offers" }).count(), 0);
});

test("a browser that refuses `new Notification` notifies through a service worker", async (t) => {
  const initScript = () => {
    window.Notification = Object.assign(
      function Notification() {
        throw new TypeError("Illegal constructor");
      },
      { permission: "granted" },
    );
    document.hasFocus = () => false;
    // A browser without a screen cannot show it.
    ServiceWorkerRegistration.prototype.showNotification = async function show(title) {
      window.notified = { title, hasWorker: this.active !== null };
    };
  };
  const phone = await fixture.openWorkspace(t, "agent", { initScript });
  await fixture.startChat(t, "Hedy", "Hello phone");
  const readNotified = () => phone.page.evaluate(() => window.notified);
  await expectEventually(readNotified, { title: "Hedy is waiting", hasWorker: true });
  assert.deepEqual(phone.problems, []);
});

test("the workspace marks a visitor who has left, until they are back", async (t) => {
  const { page } = fixture.agent;
  const visitor = await fixture.openPage(t);
  await openWidget(visitor, fixture.frontdesk.demo);
  await submitStartForm(visitor, "Lise", "I must go soon");
  await acceptOffer(fixture.agent, "I must go soon");
  // A short absence does not count, so the page's clock skips it.
  await page.evaluate(() => (window.clockErrorMs = 20_000));
  await visitor.page.goto("about:blank");
  const warning = page.locator(".conversation-notice", { hasText: "Lise" });
  await warning.waitFor();
  await findChatRow(page, "Lise").getByText("left").waitFor();
  await expectGoodPage(fixture.agent, "workspace-visitor-left");
  await visitor.page.goto(fixture.frontdesk.demo);
  await warning.waitFor({ state: "detached" });
  await page.evaluate(() => (window.clockErrorMs = 0));
});

test("times are right on a computer whose clock is 13 hours ahead", async (t) => {
  const { page } = await fixture.openWorkspace(t, "agent", { clockErrorMs: 13 * 3_600_000 });
  await fixture.startChat(t, "Mae", "What time is it?", { language: "en-US" });
  await page.locator(".offer").getByRole("timer").getByText(/^(2[89]\d|30[01])s$/).waitFor();
  assert.doesNotMatch(await page.locator(".offer").innerText(), /English/);
  await acceptOffer({ page }, "What time is it?");
  await findChatRow(page, "Mae").getByText(/^(now|<?1m)$/).waitFor();
});

test("an offer that expires is listed as missed, also after a reload", async (t) => {
  const { page } = fixture.agent;
  await fixture.startChat(t, "Rosalind", "I am in a hurry", { queue: "hurried" });
  const missed = page.getByRole("button", { name: "Missed offers" });
  await missed.waitFor();
  await saveScreenshot(page, "workspace-missed");
  await page.reload();
  await missed.click();
  await page.getByRole("menuitem", { name: "I am in a hurry" }).waitFor();
});

test("the workspace had no error", () => assert.deepEqual(fixture.agent.problems, []));
