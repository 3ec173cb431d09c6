// Tests what the site's document does to the widget: its look, and invitations.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectGoodPage, expectMessages, saveScreenshot } from "../support/browser.mjs";
import { PIXEL } from "../support/samples.mjs";
import {
  callWidget,
  expectOnPage,
  expectStyle,
  findFirstMessageField,
  openPanel,
  setUpWidgetFixture,
  startChat,
} from "../support/widget-fixture.mjs";

const PURPLE = "rgb(122, 31, 162)";
const describeDesk = (imageId) => `
widget:
  logo: "${imageId}"
  team_picture: "${imageId}"
  color: "#7a1fa2"
  position: left
  texts: { en: { greetingTitle: Ahoy }, sv: { greetingTitle: Hej } }
calendars: [{ name: never, zone: UTC, holidays: { 2020-01-01: ["09:00-10:00"] } }]
queues: [{ name: general }]
rules:
  - { name: closed, on: visit, when: { during: never }, do: [{ invite: { a: { en: Closed } } }] }
  - name: cart
    on: visit
    after: 10m
    every: 1d
    when: { page: ["*?cart"] }
    do:
      - invite:
          a: { en: "Can I help with your order?" }
          b: { en: "Not sure about the size? Ask us, we answer in a minute." }
          nothing: 20%
  - name: back
    on: visit
    when: { page: ["*?back"], visits: "2.." }
    do: [{ invite: { a: { en: Welcome back } } }]
  - name: trial
    on: event
    when: { event: [trial] }
    do: [{ invite: { a: { en: Need a tour?, de: Eine Führung? } } }]
`;
const VARIANT_B = "Not sure about the size? Ask us, we answer in a minute.";

const fixture = setUpWidgetFixture("queues: [{ name: general }]", applyDesk, {
  hasAgent: false,
});

async function applyDesk() {
  const { frontdesk } = fixture;
  const { imageId } = await frontdesk.callAs("supervisor", "UploadImage", {
    content: PIXEL,
  });
  await frontdesk.apply(describeDesk(imageId));
}

/** A page with the content security policy that the handbook recommends. */
function addStrictPage(options) {
  const chat = fixture.frontdesk.listen;
  const policy = `default-src 'none'; script-src ${chat}; connect-src ${chat} ${chat.replace("http", "ws")};
    img-src blob: data: ${chat}; require-trusted-types-for 'script'`;
  const headers = { "Content-Security-Policy": policy.replace(/\s+/g, " ") };
  return fixture.shop.addPage({ ...options, headers });
}

/** Records the widget's counts, and how often it has confirmed an invitation with the server. */
function watchWidget(chance) {
  Math.random = () => Number(sessionStorage.chance ?? chance);
  Object.assign(window, { counts: [], confirmations: 0 });
  const { fetch } = window;
  window.fetch = (url, options) => {
    if (options?.cache === "no-cache") window.confirmations += 1;
    if (`${url}`.endsWith(":count")) {
      const { rule, variant, step } = JSON.parse(options.body);
      counts.push(`${rule} ${variant} ${step.replace("INVITATION_STEP_", "").toLowerCase()}`);
    }
    return fetch(url, options);
  };
}

async function visitWithFakeClock(t, address, chance, options) {
  const visitor = await fixture.visit(t, undefined, options);
  await visitor.context.addInitScript(watchWidget, chance);
  await visitor.context.clock.install();
  await loadPage(visitor.page, address);
  return visitor;
}

async function loadPage(page, address) {
  await page.goto(address);
  await page.locator(".invitation-region").waitFor({ state: "attached" });
}

async function expectNoInvitationAfter(page, time) {
  const before = await page.evaluate(() => confirmations);
  await page.clock.fastForward(time);
  assert.equal(await page.evaluate(() => confirmations), before);
  assert.equal(await page.locator(".invitation").count(), 0);
}

const listStoredKeys = () =>
  [localStorage, sessionStorage].flatMap(Object.keys).map((key) => key.split(":")[2]);

test("the site chooses colour, side and texts, and the page's tag wins", async (t) => {
  const { shop } = fixture;
  const visitor = await fixture.visit(t, addStrictPage({ html: 'lang="sv"' }));
  const { page } = visitor;
  await expectStyle(page.locator(".launcher"), "backgroundColor", PURPLE);
  await expectStyle(page.locator(".launcher"), "left", "0px");
  await openPanel(page);
  await page.getByRole("heading", { name: "Hej" }).waitFor();
  for (const picture of ["img.logo", "img.team-picture"]) await page.locator(picture).waitFor();

  const head = "<style>frontdesk-chat { --frontdesk-accent: rgb(1, 2, 3) }</style>";
  await page.goto(shop.addPage({ head, body: shop.tag('data-position="right"') }));
  await page.getByRole("heading", { name: "Ahoy" }).waitFor();
  await expectStyle(page.locator(".launcher"), "backgroundColor", "rgb(1, 2, 3)");
  await expectStyle(page.locator(".chat-panel"), "right", "0px");
  assert.deepEqual(visitor.problems, []);
});

test("the launcher waits a moment for its colour, and works without the document", async (t) => {
  const { page, context } = await fixture.visit(t);
  const address = fixture.shop.addPage();
  let answer;
  await context.route("**/v1/widget/*", (route) => answer?.(route));
  await context.clock.install();
  await context.clock.pauseAt(Date.now() + 60_000);
  await page.goto(address);
  await page.locator(".widget[data-pending]").waitFor({ state: "attached" });
  assert.ok(await page.locator(".launcher").isHidden());
  await context.clock.runFor(1_500);
  await page.locator(".launcher").waitFor();

  await context.clock.resume();
  const headers = { "Access-Control-Allow-Origin": "*" };
  const damaged = '{"color":"red;","logo":"../x","texts":{"en":7},"invitations":[7]}';
  for (const response of [{ status: 404 }, { body: "<html>" }, { body: damaged }]) {
    answer = (route) => route.fulfill({ headers, ...response });
    await page.goto(address);
    await openPanel(page);
    await findFirstMessageField(page).fill("It works");
    await page.keyboard.press("Escape");
  }
});

test("an invitation comes after its time on the page, and is the chat's first line", async (t) => {
  const visitor = await visitWithFakeClock(t, addStrictPage(), 0.5);
  const { page } = visitor;
  const sockets = [];
  page.on("websocket", (socket) => sockets.push(socket));
  await expectNoInvitationAfter(page, "11:00");
  await page.evaluate(() => history.pushState(null, "", "?cart"));
  await page.clock.runFor(500);
  await expectNoInvitationAfter(page, "08:00");
  await page.clock.fastForward("02:00");
  const invitation = page.getByRole("status").getByRole("button", { name: VARIANT_B });
  await invitation.waitFor();
  assert.deepEqual([await page.evaluate(listStoredKeys), sockets], [["invitations"], []]);
  assert.equal(await page.evaluate(() => document.activeElement.localName), "body");
  await expectGoodPage(visitor, "widget-invitation");

  await invitation.press("Enter");
  await page.locator(".start-form").getByText(VARIANT_B).waitFor();
  await saveScreenshot(page, "widget-invitation-accepted");
  await startChat(page, "Is M too small?");
  await expectMessages(page, [VARIANT_B, "Is M too small?"]);
  await expectOnPage(page, () => counts, ["cart b shown", "cart b clicked", "cart b started"]);

  await page.keyboard.press("Escape");
  await callWidget(page, "track", "trial");
  await expectNoInvitationAfter(page, 1_000);
  await callWidget(page, "logout");
  await page.clock.runFor(1_000);
  assert.deepEqual(await page.evaluate(listStoredKeys), []);
  assert.deepEqual(visitor.problems, []);
});

test("the control group sees nothing, is counted, and stays the control group", async (t) => {
  const address = `${fixture.shop.addPage()}?cart`;
  const visitor = await visitWithFakeClock(t, address, 0.9);
  const { page } = visitor;
  await page.clock.fastForward("10:00");
  await expectOnPage(page, () => counts, ["cart nothing shown"]);
  await page.evaluate(() => (sessionStorage.chance = 0));
  await loadPage(page, address);
  await expectNoInvitationAfter(page, "23:00:00");
  await page.clock.fastForward("01:00:00");
  await expectOnPage(page, () => counts, ["cart nothing shown"]);
  assert.equal(await page.locator(".invitation").count(), 0);
  assert.deepEqual(visitor.problems, []);
});

test("an event invites once, a dismissal lasts for the visit, and visits are counted", async (t) => {
  const address = `${fixture.shop.addPage({ html: 'lang="de"' })}?back`;
  const visitor = await visitWithFakeClock(t, address, 0, {
    viewport: { width: 390, height: 700 },
  });
  const { page } = visitor;
  await expectNoInvitationAfter(page, 1_000);
  await callWidget(page, "track", "trial");
  await page.getByRole("button", { name: "Eine Führung?" }).waitFor();
  await page.emulateMedia({ colorScheme: "dark" });
  await saveScreenshot(page, "widget-invitation-phone");
  await page.getByRole("button", { name: "Nein, danke" }).press("Enter");
  await page.locator(".launcher:focus").waitFor();
  await expectNoInvitationAfter(page, 1_000);

  await page.clock.fastForward("31:00");
  await loadPage(page, address);
  await page.getByRole("button", { name: "Welcome back" }).press("Escape");
  await expectNoInvitationAfter(page, "31:00");
  await callWidget(page, "track", "trial");
  await expectNoInvitationAfter(page, 1_000);
  assert.deepEqual(await page.evaluate(() => counts), ["back a shown"]);
  assert.deepEqual(visitor.problems, []);
});
