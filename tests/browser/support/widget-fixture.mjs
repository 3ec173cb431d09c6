// Shared setup for the widget's tests: Frontdesk, a shop, and an agent who is online. Each test gets
// visitors of its own.

import assert from "node:assert/strict";
import { after } from "node:test";
import { expectEventually, expectMessages, openPage, retryUntilPassing } from "./browser.mjs";
import { browser, frontdesk, setUpFixture } from "./fixture.mjs";
import { startShop } from "./shop.mjs";
import { acceptOffer, sendAgentMessage, signInAndGoOnline } from "./user-actions.mjs";

const PAGE_EVENTS = "ready open close start message unread end identity error".split(" ");

/** A page's script that collects all events of the widget in `window.seen`. */
export const RECORD_EVENTS = `window.seen = []; for (const name of ${JSON.stringify(PAGE_EVENTS)})
  frontdesk("on", name, (detail) => seen.push({ event: name, ...detail }));`;

/** Alex has room for the chats of all tests. */
export const ROOMY_DESK = `
queues: [{ name: general }, { name: sales }]
agents: [{ email: agent@demo.example, name: Alex, capacity: 30 }]
`;

/** Returns an object that has `frontdesk`, `browser`, `shop` and `agent` once the tests run. */
export function setUpWidgetFixture(desk, prepare, { hasAgent = true } = {}) {
  const fixture = {
    /** Opens the address in a new browser profile, which closes with the test. */
    async visit(t, address, { initScript, ...options } = {}) {
      const visitor = await openPage(fixture.browser, options);
      t.after(async () => {
        fixture.shop.intercept = undefined;
        await visitor.context.close();
      });
      if (initScript) await visitor.context.addInitScript(initScript);
      if (address) await visitor.page.goto(address);
      return visitor;
    },
    /** Starts a chat in the open panel, and waits until the agent has it on the screen. */
    async startAcceptedChat(page, text) {
      await startChat(page, text);
      await acceptOffer(fixture.agent, text.slice(0, 40));
      await expectMessages(fixture.agent.page, [text]);
    },
    /** Sends the agent's reply, and waits until the page shows it. */
    async expectReplyArrives(page, text) {
      await sendAgentMessage(fixture.agent, text);
      await page.locator(".message-bubble", { hasText: text }).waitFor();
    },
  };
  setUpFixture(async (openUsers) => {
    Object.assign(fixture, { frontdesk, browser, shop: await startShop(frontdesk) });
    [[fixture.agent]] = await Promise.all([openUsers(hasAgent ? 1 : 0), frontdesk.apply(desk)]);
    if (hasAgent) {
      await signInAndGoOnline(fixture.agent, frontdesk, "agent");
    }
    await prepare?.();
  });
  after(() => fixture.shop?.stop());
  return fixture;
}

export const openPanel = (page) => page.locator("frontdesk-chat .launcher").click();
export const findComposer = (page) => page.locator("frontdesk-chat .composer textarea");
export const findFirstMessageField = (page) => page.locator("frontdesk-chat .start-form textarea");

export async function startChat(page, text) {
  await findFirstMessageField(page).fill(text);
  await page.locator(".start-form button[type=submit]").click();
}

/** Calls `frontdesk(…)` on the page, once the loader has installed it. */
export async function callWidget(page, ...call) {
  await page.locator("frontdesk-chat").waitFor({ state: "attached" });
  await page.evaluate((values) => window.frontdesk(...values), call);
}

/** Waits until the console has a message of the widget that matches. */
export function expectConsoleMessage({ problems }, pattern) {
  return retryUntilPassing(() =>
    assert.match(problems.filter((text) => text.startsWith("Frontdesk: ")).join("\n"), pattern),
  );
}

/** Waits until a function of the page returns the expected value. */
export function expectOnPage(page, read, expected) {
  return expectEventually(() => page.evaluate(read), expected);
}

export function expectStyle(locator, property, expected) {
  const read = (element, name) => getComputedStyle(element)[name];
  return expectEventually(() => locator.evaluate(read, property), expected);
}
