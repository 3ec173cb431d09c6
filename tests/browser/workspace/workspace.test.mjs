// One application with one sign-in: chats go on on every page and in two tabs, and no fault costs
// a draft.

import assert from "node:assert/strict";
import { test } from "node:test";
import { callApi } from "@frontdesk/client/api";
import { expectEventually, expectMessages } from "../support/browser.mjs";
import {
  acceptOffer,
  chooseInAccountMenu,
  click,
  openFeature,
  sendAgentMessage,
  setStatusOnline,
  signInOnPage,
} from "../support/user-actions.mjs";
import { findComposer, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const QUEUES = "queues: [{ name: general, title: Help, offer_timeout: 5m }]";
const DESK = `${QUEUES}
agents: [{ email: supervisor@demo.example, name: Sam, role: administrator, capacity: 30 }]`;
const fixture = setUpWorkspaceFixture(DESK, { hasAgent: false });

const expectDraft = (page, text) => expectEventually(async () => (await findComposer(page).innerText()).trim(), text);

async function openChatWithDraft(t) {
  const sam = await fixture.openWorkspace(t, "supervisor");
  await setStatusOnline(sam);
  const chat = await fixture.startChat(t, "Ada", "Hello");
  await acceptOffer(sam, "Hello");
  await findComposer(sam.page).fill("Half a sentence");
  return { ...sam, chat };
}

test("a chat goes on in the settings, where offers ring and messages count", async (t) => {
  const { page, chat, problems } = await openChatWithDraft(t);
  page.on("websocket", () => problems.push("a second connection"));
  await openFeature({ page }, "Settings");
  chat.send("Still there?");
  await page.locator('.rail [aria-description="1 unread"]').waitFor();
  await fixture.startChat(t, "Emmy", "Me too");
  await page.locator(".offer", { hasText: "Help" }).waitFor();
  assert.match(await page.title(), /^\(2\) /);
  await fixture.frontdesk.callAs("supervisor", "ApplyConfiguration", { document: QUEUES.replace("Help", "Care") });
  await page.locator(".offer", { hasText: "Care" }).waitFor();
  await page.keyboard.type("gi");
  await expectDraft(page, "Half a sentence");
  await page.keyboard.press("Alt+a");
  await expectMessages(page, ["Me too"]);
  assert.deepEqual(problems, []);
});

test("stray keys resolve nothing and publish no note", async (t) => {
  const { page } = await openChatWithDraft(t);
  for (const key of ["Alt+n", "Escape", "r", "Enter", "Escape"]) await page.keyboard.press(key);
  await page.locator("[data-message-kind=note]", { hasText: "Half a sentence" }).waitFor();
  const address = page.url();
  await page.keyboard.type("We see");
  assert.equal(page.url(), address);
  await page.goto(address.slice(0, -1));
  await page.locator(".conversation-pane .empty-state").waitFor();
});

test("two tabs share sign-in, draft and read mark, ring once, and sign out together", async (t) => {
  const { page, context, chat } = await openChatWithDraft(t);
  const other = await context.newPage();
  const tabs = [page, other];
  await other.goto(page.url());
  await expectDraft(other, "Half a sentence");
  await sendAgentMessage({ page: other }, "A whole sentence");
  await expectDraft(page, "");
  for (const tab of tabs) {
    await expectMessages(tab, ["Hello", "A whole sentence"]);
    await openFeature({ page: tab }, "Customers");
    await tab.evaluate(() => (window.toneCount = 0));
  }
  chat.send("Thanks");
  for (const tab of tabs) await tab.locator('.rail [aria-description="1 unread"]').waitFor();
  const countTones = () => Promise.all(tabs.map((tab) => tab.evaluate(() => window.toneCount)));
  await expectEventually(async () => (await countTones()).sort(), [0, 1]);
  await openFeature({ page }, "Inbox");
  await expectEventually(() => other.title(), "Customers · Frontdesk");
  await other.evaluate(() => (sessionStorage["frontdesk:workspace:first-message:sam"] = "Dear Ada"));
  await chooseInAccountMenu({ page }, "Sign out");
  await other.getByText("You signed out in another tab").waitFor();
  assert.deepEqual(await other.evaluate(() => Object.keys(sessionStorage)), []);
  await signInOnPage({ page }, fixture.frontdesk, "agent", `${fixture.frontdesk.workspace}#/reports`);
  await page.getByText("This page is for supervisors").waitFor();
  await expectEventually(() => other.locator(".rail-label").allTextContents(), ["Inbox", "Team", "Customers", "Articles"]);
});

test("a draft outlasts an ended sign-in, a failed download and a new version", async (t) => {
  const { frontdesk } = fixture;
  const { page } = await openChatWithDraft(t);
  const { token } = JSON.parse(await page.evaluate(() => localStorage["frontdesk:workspace:token"]));
  await callApi({ baseUrl: frontdesk.listen, token }, "EndOwnSignIn", { signInId: "current" });
  await page.getByText("Your session has ended").waitFor();
  await signInOnPage({ page }, frontdesk, "supervisor", page.url());
  await expectDraft(page, "Half a sentence");

  await page.route("**/reports-page-*", (route) => route.abort());
  await openFeature({ page }, "Reports");
  await page.getByText("A part of the workspace could not be loaded").waitFor();
  await openFeature({ page }, "Inbox");
  await page.route(frontdesk.workspace, (route) => route.fulfill({ body: "assets/index-new.js" }), { times: 1 });
  await frontdesk.killAndRestart();
  await page.getByText("Frontdesk has a new version").waitFor();
  await Promise.all([page.waitForEvent("load"), click(page, "Reload")]);
  await expectDraft(page, "Half a sentence");
});
