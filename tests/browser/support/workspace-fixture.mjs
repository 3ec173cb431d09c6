// Shared setup for the workspace's tests. The visitors are clients in this process, which cost far
// less than a browser page each.

import assert from "node:assert/strict";
import { Frontdesk } from "@frontdesk/client";
import { expectAccessible, openPage, saveScreenshot } from "./browser.mjs";
import { browser, frontdesk, setUpFixture } from "./fixture.mjs";
import { acceptOffer, signIn } from "./user-actions.mjs";

export const PHONE = { width: 390, height: 844 };
export const DESKTOP = { width: 1280, height: 720 };

/** Lets a test move the page's clock, and count the tones that the page has played. */
function instrumentPage(clockErrorMs) {
  const now = Date.now;
  Object.assign(window, { clockErrorMs, toneCount: 0 });
  Date.now = () => now() + window.clockErrorMs;
  const { createOscillator } = AudioContext.prototype;
  AudioContext.prototype.createOscillator = function countTone() {
    window.toneCount += 1;
    return createOscillator.call(this);
  };
}

/**
 * Returns an object that has `frontdesk`, `browser` and the signed-in `agent` once the tests run.
 * Tests that open their own pages turn `hasAgent` off, because even an unused page draws every change.
 */
export function setUpWorkspaceFixture(desk, { hasAgent = true } = {}) {
  const fixture = {
    /** Opens a page that closes with the test. */
    async openPage(t, { clockErrorMs = 0, initScript, ...options } = {}) {
      const user = await openPage(fixture.browser, options);
      t.after(() => user.context.close());
      await user.context.addInitScript(instrumentPage, clockErrorMs);
      if (initScript) await user.context.addInitScript(initScript);
      return user;
    },
    async openWorkspace(t, role, options) {
      const user = await fixture.openPage(t, options);
      await signIn(user, fixture.frontdesk, role);
      await user.page.locator("main h1").waitFor({ state: "attached" });
      return user;
    },
    /** Starts a chat that ends with the test. */
    async startChat(t, name, text, options = {}) {
      const { listen, siteKey } = fixture.frontdesk;
      const visitor = new Frontdesk(listen, { siteKey, storage: "none" });
      const chat = await visitor.start({ name, text, ...options });
      t.after(async () => {
        // The test may have ended the chat.
        await chat.resolve().stored.catch(() => {});
        visitor.close();
      });
      return chat;
    },
    async startAcceptedChat(t, name, text, options) {
      const { agent } = fixture;
      const chat = await fixture.startChat(t, name, text, options);
      await acceptOffer(agent, text);
      await agent.page.getByRole("heading", { name, level: 2 }).first().waitFor();
      return chat;
    },
  };
  setUpFixture(async (openUsers) => {
    const [[agent]] = await Promise.all([
      openUsers(hasAgent ? 1 : 0, { timezoneId: "Europe/Berlin" }),
      frontdesk.apply(desk),
    ]);
    Object.assign(fixture, { frontdesk, browser, agent });
    if (!hasAgent) return;
    await agent.context.addInitScript(instrumentPage, 0);
    await signIn(agent, frontdesk, "agent");
  });
  return fixture;
}

export const findComposer = (page) => page.locator(".composer-field");
export const findChatRow = (page, name) => page.locator(".conversation-row", { hasText: name });

/** Light and dark, on a phone and on a desktop. */
export async function expectAccessibleAtAllSizes(user, name) {
  for (const size of [PHONE, DESKTOP]) {
    await user.page.setViewportSize(size);
    await expectAccessible(user);
    const widths = await user.page.locator("main").evaluate((main) => [main.scrollWidth, main.clientWidth]);
    assert.equal(widths[0], widths[1], "the page scrolls sideways");
    if (!process.env.SCREENSHOT_DIR) continue;
    for (const colorScheme of ["dark", "light"]) {
      await user.page.emulateMedia({ colorScheme });
      await saveScreenshot(user.page, `${name}-${size.width}-${colorScheme}`);
    }
  }
}
