// Tests identity: signed-in customers, logging out, several tabs, and browsers with broken
// storage or a wrong clock.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectMessages, retryUntilPassing, saveScreenshot } from "../support/browser.mjs";
import { signJwt } from "../support/samples.mjs";
import { acceptOffer, click, sendVisitorMessage } from "../support/user-actions.mjs";
import {
  callWidget,
  expectConsoleMessage,
  expectOnPage,
  findComposer,
  findFirstMessageField,
  openPanel,
  RECORD_EVENTS,
  ROOMY_DESK,
  setUpWidgetFixture,
} from "../support/widget-fixture.mjs";

const HOUR_MS = 3_600_000;

let secret;

const fixture = setUpWidgetFixture(ROOMY_DESK, async () => {
  secret = (await fixture.frontdesk.ctl("identity", "create-secret")).trim();
});

function signIdentity(name, { seconds, key = secret, ...claims } = {}) {
  return signJwt(key, { sub: `id-${name}`, name, ...claims }, seconds);
}

/** A page with `data-identity-url`. `session.name` is the customer who is signed in to the shop. */
function addPageWithSession(session, claims) {
  const { shop } = fixture;
  const identityUrl = shop.addRoute((response) => {
    session.requestCount = (session.requestCount ?? 0) + 1;
    if (session.name) response.end(signIdentity(session.name, claims));
    else response.writeHead(204).end();
  });
  return shop.addPage({ script: RECORD_EVENTS, body: shop.tag(`data-identity-url="${identityUrl}"`) });
}

async function openTab({ context }, address) {
  const page = await context.newPage();
  await page.goto(address);
  return page;
}

const readStorage = () => ({ ...localStorage, ...sessionStorage });
const readIdentityEvents = () =>
  seen.filter(({ event }) => event === "identity").map(({ signedIn, name }) => signedIn && name);

test("a customer finds the chat on another device, while short JWTs are renewed", async (t) => {
  const session = { name: "Grace" };
  const address = addPageWithSession(session, { seconds: 5 });
  const laptop = await fixture.visit(t, address);
  await openPanel(laptop.page);
  await laptop.page.getByText("Hi Grace").waitFor();
  assert.equal(await laptop.page.getByText("Your name").count(), 0);
  await fixture.startAcceptedChat(laptop.page, "From the laptop");
  await fixture.agent.page.getByText("id-Grace").waitFor();
  await retryUntilPassing(() => assert.ok(session.requestCount >= 3));

  const telephone = await fixture.visit(t, address);
  await openPanel(telephone.page);
  await sendVisitorMessage(telephone, "From the telephone");
  for (const { page } of [laptop, telephone])
    await expectMessages(page, ["From the laptop", "From the telephone"]);
  await expectOnPage(laptop.page, readIdentityEvents, ["Grace"]);
});

test("a customer sees what the staff has written first, and the reply rings", async (t) => {
  const first = { customer: { externalId: "id-Rosa" }, kind: "FIRST_MESSAGE_KIND_WIDGET" };
  const writeFirst = (text) => fixture.frontdesk.callAs("agent", "CreateConversation", { ...first, text });
  await writeFirst("Your lamp is ready");
  const visitor = await fixture.visit(t, addPageWithSession({ name: "Rosa" }));
  await click(visitor, "Alex Your lamp is ready");
  await expectMessages(visitor.page, ["Your lamp is ready"]);
  await callWidget(visitor.page, "close");
  await writeFirst("Your chair too");
  await callWidget(visitor.page, "open");
  await expectMessages(visitor.page, ["Your chair too"]);
  await click(visitor, "Back");
  await visitor.page.getByRole("button", { name: "Message from our team" }).nth(1).click();
  await expectMessages(visitor.page, ["Your lamp is ready"]);
  await saveScreenshot(visitor.page, "widget-written-first");
  await sendVisitorMessage(visitor, "I will fetch both");
  await acceptOffer(fixture.agent, "I will fetch both");
});

test("an anonymous chat stays with the customer who signs in", async (t) => {
  const visitor = await fixture.visit(t, fixture.shop.addPage({ script: RECORD_EVENTS }));
  await openPanel(visitor.page);
  await fixture.startAcceptedChat(visitor.page, "Before signing in");
  await findComposer(visitor.page).fill("After signing in");
  await callWidget(visitor.page, "identify", signIdentity("Emmy"));
  await expectOnPage(visitor.page, readIdentityEvents, ["Emmy"]);
  await findComposer(visitor.page).press("Enter");
  for (const { page } of [visitor, fixture.agent])
    await expectMessages(page, ["Before signing in", "After signing in"]);
  assert.equal(await visitor.page.locator(".message-line[data-ours=true]").count(), 2);
  assert.deepEqual(visitor.problems, []);
});

test("a JWT that is forged is named in the console, and the visitor chats anonymously", async (t) => {
  const jwt = signIdentity("Mallory", { key: "a guess" });
  const script = `${RECORD_EVENTS} frontdesk("identify", async () => "${jwt}");`;
  const visitor = await fixture.visit(t, fixture.shop.addPage({ script }));
  await openPanel(visitor.page);
  await expectConsoleMessage(visitor, /signature/i);
  await fixture.startAcceptedChat(visitor.page, "With a forged JWT");
  assert.doesNotMatch(await fixture.agent.page.content(), /Mallory/);
  await expectOnPage(visitor.page, readIdentityEvents, []);
});

for (const [kind, claims, reason] of [
  ["expired", { seconds: -3_600 }, /expired/i],
  ["foreign", { aud: "another-shop" }, /aud/i],
]) {
  test(`a JWT that is ${kind} is named in a warning, and the client chats anonymously`, async (t) => {
    const { frontdesk } = fixture;
    const client = frontdesk.connectVisitor(t, { identity: async () => signIdentity("Mallory", claims) });
    const warnings = [];
    client.on("warning", ({ message }) => warnings.push(message));

    const chat = await client.start({ text: `With a ${kind} JWT` });
    await chat.resolve().stored;

    const stored = JSON.stringify(await frontdesk.callAs("supervisor", "GetConversation", { conversationId: chat.id }));
    assert.match(warnings.join("\n"), reason);
    assert.ok(stored.includes(`With a ${kind} JWT`), stored);
    assert.doesNotMatch(stored, /Mallory/);
    assert.equal(client.state.identified, false);
  });
}

test("logging out in one tab leaves nothing of the person in any tab", async (t) => {
  const { shop } = fixture;
  const script = `frontdesk("identify", "${signIdentity("Ada")}"); frontdesk("track", "saw", "teapot");`;
  const address = shop.addPage({ script: RECORD_EVENTS + script });
  const visitor = await fixture.visit(t, address);
  const first = visitor.page;
  await openPanel(first);
  await fixture.startAcceptedChat(first, "Ada's secret");
  await findComposer(first).fill("Ada's draft");
  const second = await openTab(visitor, address);
  await openPanel(second);
  await expectMessages(second, ["Ada's secret"]);

  // A shop leaves the page right after the call.
  await second.evaluate((next) => {
    frontdesk("logout");
    location.href = next;
  }, shop.addPage());
  await first.getByRole("dialog").waitFor({ state: "detached" });
  await expectOnPage(first, readIdentityEvents, ["Ada", false]);
  for (const page of [first, second]) await expectOnPage(page, readStorage, {});
  assert.deepEqual(await first.evaluate(() => indexedDB.databases()), []);

  await openPanel(first);
  assert.equal(await findFirstMessageField(first).inputValue(), "");
  await callWidget(first, "identify", signIdentity("Bob"));
  await first.getByText("Hi Bob").waitFor();
  await fixture.startAcceptedChat(first, "Bob's question");
  await expectMessages(first, ["Bob's question"]);
  assert.equal(await fixture.agent.page.getByText("teapot").count(), 0);
});

test("the next customer sees nothing of a customer who did not log out", async (t) => {
  const session = { name: "Lise" };
  const { page } = await fixture.visit(t, addPageWithSession(session));
  await openPanel(page);
  await fixture.startAcceptedChat(page, "Lise's secret");
  await findComposer(page).fill("Lise's draft");
  await callWidget(page, "track", "saw", "telescope");
  await page.addInitScript(() => {
    window.sawLise = false;
    const inspect = () => {
      const root = document.querySelector("frontdesk-chat")?.shadowRoot;
      sawLise ||= `${root?.textContent} ${root?.querySelector("textarea")?.value}`.includes("Lise");
    };
    setInterval(inspect, 1);
  });
  session.name = "Otto";
  await page.reload();
  await page.getByText("Hi Otto").waitFor();
  assert.equal(await findFirstMessageField(page).inputValue(), "");
  assert.equal(await page.evaluate(() => sawLise), false);
  await fixture.startAcceptedChat(page, "Otto's question");
  await fixture.agent.page.getByText("id-Otto").waitFor();
  assert.equal(await fixture.agent.page.getByText("telescope").count(), 0);
});

test("a late answer about the previous customer does not replace the next one", async (t) => {
  const { page } = await fixture.visit(t, fixture.shop.addPage({ script: RECORD_EVENTS }));
  await openPanel(page);
  await findFirstMessageField(page).waitFor();
  await page.evaluate((jwt) => {
    const answer = new Promise((resolve) => {
      window.answerLate = () => resolve(undefined);
    });
    frontdesk("identify", () => answer);
    frontdesk("identify", jwt);
  }, signIdentity("Kurt"));
  await page.getByText("Hi Kurt").waitFor();
  await page.evaluate(() => answerLate());
  await fixture.startAcceptedChat(page, "Kurt's question");
  await expectOnPage(page, readIdentityEvents, ["Kurt"]);
});

test("tabs share one chat", async (t) => {
  const address = fixture.shop.addPage();
  const visitor = await fixture.visit(t, address);
  const [withForm, withButton] = [await openTab(visitor, address), await openTab(visitor, address)];
  await openPanel(withForm);
  await findFirstMessageField(withForm).waitFor();
  await openPanel(visitor.page);
  await fixture.startAcceptedChat(visitor.page, "In the first tab");
  await sendVisitorMessage({ page: withForm }, "In the second tab");
  await expectMessages(visitor.page, ["In the first tab", "In the second tab"]);
  for (const page of [visitor.page, withForm]) await callWidget(page, "close");
  await fixture.agent.page.getByRole("textbox", { name: "Reply", exact: true }).fill("For all tabs");
  await fixture.agent.page.keyboard.press("Enter");
  await withButton.getByRole("button", { name: "Open chat (1)" }).click();
  await expectMessages(withButton, ["In the first tab", "In the second tab", "For all tabs"]);
  await withForm.getByRole("button", { name: "Open chat", exact: true }).waitFor();
});

const BROKEN_STORAGES = {
  full: () => {
    Storage.prototype.setItem = () => {
      throw new DOMException("The quota has been exceeded.", "QuotaExceededError");
    };
  },
  forbidden: () => {
    const get = () => {
      throw new DOMException("Access is denied.", "SecurityError");
    };
    Object.defineProperties(window, { localStorage: { get }, sessionStorage: { get } });
  },
};

for (const [kind, initScript] of Object.entries(BROKEN_STORAGES)) {
  test(`the chat goes on when storage is ${kind}`, async (t) => {
    const visitor = await fixture.visit(t, fixture.shop.addPage(), { initScript });
    await openPanel(visitor.page);
    await fixture.startAcceptedChat(visitor.page, `Storage is ${kind}`);
    await fixture.expectReplyArrives(visitor.page, "No matter");
    await expectConsoleMessage(visitor, /storage/i);
    await callWidget(visitor.page, "logout");
    await openPanel(visitor.page);
    await findFirstMessageField(visitor.page).waitFor();
    assert.deepEqual(visitor.problems.filter((text) => !text.startsWith("Frontdesk: ")), []);
  });
}

for (const hours of [13, -13]) {
  test(`the chat works with a clock that is off by ${hours} hours`, async (t) => {
    const address = addPageWithSession({ name: `Clock ${hours}` });
    // In this zone it is about noon, so the wrong clock shows another day and the right one "Today".
    const zoneOffset = new Date().getUTCHours() - 12;
    const timezoneId = `Etc/GMT${zoneOffset < 0 ? "" : "+"}${zoneOffset}`;
    const visitor = await fixture.visit(t, undefined, { timezoneId });
    const { page } = visitor;
    await page.clock.setSystemTime(Date.now() + hours * HOUR_MS);
    await page.goto(address);
    await openPanel(page);
    await fixture.startAcceptedChat(page, `Off by ${hours}`);
    await page.reload();
    await fixture.expectReplyArrives(page, "On time");
    assert.deepEqual(await page.locator(".day-line").allInnerTexts(), ["Today"]);
  });
}
