// Outside opening hours the visitor sees when the staff are back and leaves an address, which an
// agent then finds.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectGoodPage, saveScreenshot } from "../support/browser.mjs";
import {
  acceptOffer,
  openWidget,
  signInAndGoOnline,
  submitStartForm,
} from "../support/user-actions.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";

const DAY_MS = 86_400_000;
const WEEKDAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

let visitor;
let agent;

setUpFixture(async (openUsers) => {
  [visitor, agent] = await openUsers(2);
  const day = WEEKDAYS[new Date(Date.now() + 2 * DAY_MS).getUTCDay()];
  await frontdesk.apply(`
calendars:
  - { name: office, zone: UTC, week: { ${day}: ["12:00-13:00"] } }
queues:
  - { name: general, hours: office }
consent: { version: "7", text: { en: "May we keep what you write?" }, link: "https://shop.example/p" }
`);
});

test("the visitor sees the opening time and a contact form", async () => {
  await openWidget(visitor, frontdesk.demo);
  const consent = visitor.page.getByRole("checkbox", { name: "May we keep what you write?" });
  await consent.waitFor();
  await submitStartForm(visitor, "Emmy", "My invoice is wrong");
  // The chat must not start before the visitor agrees.
  assert.ok(await consent.isVisible());
  await consent.check();
  await visitor.page.getByRole("button", { name: "Start chat" }).click();
  const form = visitor.page.getByRole("form", { name: "Where can we reach you?" });
  await form.waitFor();
  const opens = new Date(Math.floor(Date.now() / DAY_MS + 2) * DAY_MS + DAY_MS / 2);
  // In the language and time zone of the visitor's browser.
  const day = await visitor.page.evaluate(
    (at) => new Intl.DateTimeFormat("en", { weekday: "long" }).format(at),
    opens.getTime(),
  );
  await form.getByText(`We are back ${day}`).waitFor();
  await expectGoodPage(visitor, "widget-out-of-hours");
});

test("the address is saved and the chat keeps waiting", async () => {
  const form = visitor.page.getByRole("form", { name: "Where can we reach you?" });
  assert.ok(await form.getByRole("button", { name: "Send" }).isDisabled());
  await form.getByLabel("Email address").fill("emmy@shop.example");
  await form.getByRole("button", { name: "Send" }).click();
  await visitor.page.getByText("We will get back to you: emmy@shop.example").waitFor();
  await visitor.page.getByText("You need not wait here").waitFor();
  await saveScreenshot(visitor.page, "widget-contact-details");
});

test("the agent sees the address", async () => {
  await signInAndGoOnline(agent, frontdesk, "agent");
  await acceptOffer(agent, "My invoice is wrong");
  await agent.page.getByText("emmy@shop.example").filter({ visible: true }).first().waitFor();
  await agent.page.getByText(/^Version 7, /).waitFor();
  await saveScreenshot(agent.page, "inbox-contact-details");
});

test("no page had an error", () => {
  for (const { problems } of [visitor, agent]) assert.deepEqual(problems, []);
});
