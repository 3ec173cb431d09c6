// Checks every state of the pages with axe-core: names, roles and contrast.

import { test } from "node:test";
import { expectAccessible } from "./support/browser.mjs";
import {
  acceptOffer,
  openWidget,
  sendAgentMessage,
  sendVisitorMessage,
  signInAndGoOnline,
  submitStartForm,
} from "./support/user-actions.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";

let visitor;
let agent;

setUpFixture(async (openUsers) => {
  // The contrast of a colour cannot be measured during an animation.
  [visitor, agent] = await openUsers(2, { reducedMotion: "reduce" });
});

const expectBothAccessible = () => expectAccessible(visitor, agent);

test("before a chat", async () => {
  await agent.page.goto(frontdesk.console);
  await openWidget(visitor, frontdesk.demo);
  await expectBothAccessible();
});

test("while an offer is open", async () => {
  await signInAndGoOnline(agent, frontdesk, "agent");
  await submitStartForm(visitor, "Ada", "Hello there");
  await agent.page.locator(".offer").waitFor();
  await visitor.page.locator(".queue-position").waitFor();
  await expectBothAccessible();
});

test("in a chat with a private note", async () => {
  await acceptOffer(agent, "Hello there");
  await sendAgentMessage(agent, "Hello, see https://example.com");
  await sendVisitorMessage(visitor, "I will");
  await agent.page.locator(".message-bubble", { hasText: "I will" }).waitFor();
  await agent.page.keyboard.press("Alt+n");
  await agent.page.getByRole("textbox", { name: "Private note" }).fill("Kind");
  await agent.page.keyboard.press("Enter");
  await agent.page.locator(".message-line[data-message-kind=note]").waitFor();
  await expectBothAccessible();
});

test("in the end dialog and the rating form", async () => {
  await agent.page.keyboard.press("Alt+e");
  await expectBothAccessible();
  await agent.page.getByRole("dialog").getByRole("button", { name: "End chat" }).click();
  await visitor.page.getByRole("radio", { name: "4 of 5" }).check();
  await expectBothAccessible();
});
