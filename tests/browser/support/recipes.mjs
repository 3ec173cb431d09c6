// Takes the files of a recipe out of its README, and checks what every recipe promises.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { expectMessages, retryUntilPassing } from "./browser.mjs";

/** Ada's name needs UTF-8, escapes in JSON, and the two digits in which Base64 for URLs differs. */
export const NAMES = { ada: 'Ada "Løvelace" ???~~~', bob: "Bob" };

/**
 * Creates the site's secret. Returns a function that reads the code block after "`NAME`:" in a
 * recipe, with the values of this Frontdesk.
 */
export async function prepareRecipes(frontdesk) {
  const secret = (await frontdesk.ctl("identity", "create-secret")).trim();
  return async (recipe, name) => {
    const file = new URL(`../../../proto/clients/recipes/${recipe}/README.md`, import.meta.url);
    const [, afterName] = (await readFile(file, "utf8")).split(`\`${name}\`:\n\n`);
    assert.ok(afterName, `the recipe ${recipe} has no ${name}`);
    return afterName
      .match(/^```\w*\n(.*?)^```$/ms)[1]
      .replaceAll("https://chat.example", frontdesk.listen)
      .replaceAll("wss://chat.example", frontdesk.listen.replace("http", "ws"))
      .replaceAll("pk_…", frontdesk.siteKey)
      .replaceAll("IDENTITY_SECRET", secret);
  };
}

/**
 * Ada signs in, chats and signs out. Bob finds nothing of her, and she gets her chat back when she
 * returns. `signIn("ada" | "bob")` and `signOut()` use the shop in this page.
 */
export async function expectChatFollowsSignIn(page, { signIn, signOut }) {
  await signIn("ada");
  await openChat(page);
  await page.getByText(`Hi ${NAMES.ada}`).waitFor();
  await startChat(page, "Where is my parcel?");

  await signOut();
  await retryUntilPassing(async () => {
    const keys = await page.evaluate(() => Object.keys({ ...localStorage, ...sessionStorage }));
    assert.deepEqual(keys.filter((key) => key.startsWith("frontdesk:")), []);
  });

  await signIn("bob");
  await openChat(page);
  await page.getByText(`Hi ${NAMES.bob}`).waitFor();
  await expectMessages(page, []);
  await signOut();

  await signIn("ada");
  await openChat(page);
  await expectMessages(page, ["Where is my parcel?"]);
  await signOut();
}

/** A visitor who is not signed in can chat, and keeps the chat on the next page. */
export async function expectAnonymousChat(page, url) {
  await page.goto(url);
  await openChat(page);
  await page.getByRole("button", { name: "Add your name" }).click();
  await page.getByLabel("Your name").fill("Stranger");
  await startChat(page, "Do you ship to Norway?");
  await page.reload();
  await expectMessages(page, ["Do you ship to Norway?"]);
}

function openChat(page) {
  return page.getByRole("button", { name: "Open chat" }).click();
}

/** Returns when the server has stored the chat. */
async function startChat(page, text) {
  await page.evaluate(() => frontdesk("on", "start", () => (window.hasChatStarted = true)));
  await page.getByLabel("How can we help?").fill(text);
  await page.getByRole("button", { name: "Start chat" }).click();
  await retryUntilPassing(async () => assert.ok(await page.evaluate(() => window.hasChatStarted)));
}
