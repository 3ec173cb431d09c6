// A shop owner's way from the first start to a chat on their own page, without a terminal. Each
// test continues where the one before it ended.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import {
  openAdminPage,
  openEntry,
  openQueueSettings,
  saveDraft,
  signInToAdmin,
} from "../support/admin.mjs";
import { expectEventually, expectMessages, saveScreenshot } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { startShop } from "../support/shop.mjs";
import { acceptOffer, setStatusOnline, submitStartForm } from "../support/user-actions.mjs";

const COLOR = { code: "#7a1fa2", computed: "rgb(122, 31, 162)" };
const GREETING = "Looking for a cake?";
const REPLY = "We deliver within two days.";
const LOGO = {
  name: "logo.svg",
  mimeType: "image/svg+xml",
  buffer: Buffer.from(
    '<svg xmlns="http://www.w3.org/2000/svg" width="900" height="900"><circle cx="450" cy="450" r="400" fill="gold"/></svg>',
  ),
};

let shop;
let shopPage;
let owner;
let colleague;
let visitor;

setUpFixture(async (openUsers) => {
  shop = await startShop(frontdesk);
  // Unlike the owner's own machine, a real shop's address is not allowed at first.
  shop.url = shop.url.replace("localhost", "bakery.example");
  [owner, colleague, visitor] = await openUsers(3, {
    timezoneId: "Europe/Berlin",
  });
  await owner.context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await signInToAdmin(owner, frontdesk);
});
after(() => shop?.stop());

async function expectStepsDone(count) {
  await owner.page.getByRole("link", { name: "Get started", exact: true }).click();
  await owner.page.getByRole("heading", { name: `${count} of 6 steps done` }).waitFor();
}

async function copyFrom(area) {
  await area.getByRole("button", { name: "Copy" }).click();
  await area.getByRole("button", { name: "Copied" }).waitFor();
  return owner.page.evaluate(() => navigator.clipboard.readText());
}

const backgroundOf = (locator) =>
  locator.evaluate((element) => getComputedStyle(element).backgroundColor);

test("the owner pastes the code, and allows the site that Frontdesk then sees", async () => {
  const { page } = owner;
  await expectStepsDone(0);
  await page.getByText("We do not see your site yet").waitFor();
  shopPage = shop.addPage({ body: await copyFrom(page) });
  await visitor.page.goto(shopPage);
  await page.getByText(`Is ${shop.url} your site?`).waitFor();
  await saveScreenshot(page, "first-chat-site-seen");
  await page.getByRole("button", { name: "Allow this site" }).click();
  await page.getByText(`We see your site ${shop.url}`).waitFor();
  await expectStepsDone(1);
});

test("the owner adds an address that forwards its emails", async () => {
  const { page } = owner;
  await page.getByRole("link", { name: "Forwarding" }).click();
  await page.getByLabel("Email address").fill("hello@bakery.example");
  await page.getByRole("button", { name: "Connect and test" }).click();
  await page.getByRole("heading", { name: "hello@bakery.example" }).waitFor();
  await expectStepsDone(2);
});

test("the preview shows colour, text and logo before they are saved", async () => {
  const { page } = owner;
  await openAdminPage(owner, "Appearance");
  const preview = page.frameLocator("iframe");
  await page.getByLabel("Colour code").fill(COLOR.code);
  await page.getByLabel("Headline", { exact: true }).fill("Fresh from the oven");
  await page.getByRole("group", { name: "Logo" }).locator("[type=file]").setInputFiles(LOGO);
  await preview.getByText("Fresh from the oven").waitFor();
  await expectEventually(() => preview.locator("img").evaluate((image) => image.naturalWidth), 256);
  await page.getByRole("radio", { name: "Button" }).check();
  const launcher = preview.getByRole("button", { name: "Open chat" });
  await expectEventually(() => backgroundOf(launcher), COLOR.computed);
  await saveDraft(owner);
});

test("the owner sets opening hours", async () => {
  const { page } = owner;
  await openAdminPage(owner, "Opening hours");
  await page.getByRole("button", { name: "Set opening hours" }).click();
  // This shop opens all week, so that the test passes at any time.
  for (const name of ["Saturday", "Sunday"])
    await page.getByRole("switch", { name }).press("Space");
  await page.getByLabel("Monday: opens at").fill("00:00");
  await page.getByLabel("Monday: closes at").fill("00:00");
  await page.getByRole("button", { name: "Use the hours of Monday" }).press("Enter");
  await page.getByLabel("Date of the holiday").fill("2099-12-25");
  await page.getByRole("button", { name: "Add holiday" }).press("Enter");
  await saveDraft(owner);
  const document = await frontdesk.ctl("config", "get");
  assert.equal(document.match(/00:00-24:00/g).length, 7);
  assert.match(document, /Europe\/Berlin[\s\S]*2099-12-25[\s\S]*hours: opening-hours/);
  await expectStepsDone(3);
});

test("the owner invites a colleague, who goes online", async () => {
  const { page } = owner;
  await page.getByRole("link", { name: "Invite somebody" }).click();
  await page.getByRole("button", { name: "Invite a colleague" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Email").fill("kim@bakery.example");
  await dialog.getByLabel("Name").fill("Kim");
  await dialog.getByRole("button", { name: "Create invitation" }).click();
  await colleague.page.goto(await copyFrom(dialog));
  await dialog.getByRole("button", { name: "Done" }).click();
  await colleague.page.getByLabel("New password").fill("cinnamon rolls at dawn");
  await colleague.page.keyboard.press("Enter");
  await setStatusOnline(colleague);
  await expectStepsDone(4);
});

test("the owner writes a greeting and a canned reply", async () => {
  const { page } = owner;
  const text = page.getByRole("textbox", { name: "Text", exact: true });
  await page.getByRole("link", { name: "Write a greeting" }).click();
  await page.getByRole("button", { name: "Add greeting" }).click();
  await text.fill(GREETING);
  await saveDraft(owner);
  await openAdminPage(owner, "Canned replies");
  await page.getByRole("button", { name: "Add canned reply" }).click();
  await page.getByRole("textbox", { name: "Shortcut" }).fill("delivery");
  await text.fill(REPLY);
  await saveDraft(owner);
  await expectStepsDone(5);
});

test("a visitor is greeted after 15 seconds, and gets the canned reply", async () => {
  const { page } = visitor;
  await page.clock.install();
  await page.clock.pauseAt(Date.now() + 60_000);
  await page.goto(shopPage);
  await page.locator(".invitation-region").waitFor({ state: "attached" });
  const greeting = page.getByRole("button", { name: GREETING });
  await page.clock.runFor(14_000);
  assert.equal(await greeting.count(), 0);
  await page.clock.runFor(1_000);
  await greeting.waitFor();
  await page.clock.resume();
  assert.equal(await backgroundOf(page.getByRole("button", { name: "Open chat" })), COLOR.computed);
  await greeting.click();
  await submitStartForm(visitor, "Ada", "How fast do you deliver?");

  await acceptOffer(colleague, "How fast do you deliver?");
  const composer = colleague.page.getByRole("textbox", {
    name: "Reply",
    exact: true,
  });
  await composer.pressSequentially("/deli");
  await colleague.page.getByRole("option", { name: /delivery/ }).waitFor();
  await composer.press("Enter");
  await expectEventually(() => composer.textContent(), REPLY);
  await composer.press("Enter");
  await expectMessages(page, [GREETING, "How fast do you deliver?", REPLY]);
  await owner.page.getByRole("heading", { name: "Your support desk is ready" }).waitFor();
});

test("the colleague sees the new name of a queue without a reload", async () => {
  await openQueueSettings(owner, "general");
  await owner.page.getByLabel("Name", { exact: true }).fill("Cake orders");
  await saveDraft(owner);
  await colleague.page.getByText("Cake orders").filter({ visible: true }).first().waitFor();
});

test("the test chat reaches the inbox, which opens without a second sign-in", async () => {
  await owner.page.getByRole("link", { name: "Get started", exact: true }).click();
  const step = await openEntry(owner, "Try a test chat");
  const opening = owner.context.waitForEvent("page");
  await step.getByRole("link", { name: "Open the inbox" }).click();
  const inboxTab = await opening;
  await inboxTab.getByRole("link", { name: "Settings" }).waitFor();
  await inboxTab.close();
  await step.getByRole("button", { name: "Write as a visitor" }).click();
  await submitStartForm({ page: step.frameLocator("iframe") }, "Sam", "Just testing");
  await colleague.page.locator(".offer", { hasText: "Just testing" }).waitFor();
  await saveScreenshot(owner.page, "first-chat-test-chat");
  assert.deepEqual([...owner.problems, ...colleague.problems, ...visitor.problems], []);
});
