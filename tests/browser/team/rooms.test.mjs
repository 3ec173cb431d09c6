// Two colleagues talk about a conversation in a team room.

import { test } from "node:test";
import { chooseAction, click, openFeature } from "../support/user-actions.mjs";
import { expectAccessibleAtAllSizes, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture("queues: [{ name: general }]");

test("a shared conversation reaches the mentioned colleague", async (t) => {
  const [alex, sam] = [fixture.agent, await fixture.openWorkspace(t, "supervisor")];
  const chat = await fixture.startChat(t, "Ada", "A refund, please");
  await sam.page.goto(`${fixture.frontdesk.workspace}#/inbox/all/${chat.id}`);
  await chooseAction(sam, "Share with the team");
  await click(sam, "Message or room");
  await sam.page.getByRole("combobox").fill("Refunds");
  await sam.page.getByRole("option", { name: "Refunds" }).click();
  await sam.page.locator(".room .ProseMirror:focus:has(a)").pressSequentially(" @Al");
  await sam.page.getByRole("option", { name: "Alex" }).click();
  await sam.page.reload();
  await sam.page.locator(".room .ProseMirror", { hasText: "@Alex" }).waitFor();
  await click(sam, "Send");
  await alex.page.locator('.rail [aria-description="1 unread"]').waitFor();
  await openFeature(alex, "Team");
  await alex.page.getByRole("link", { name: "Refunds" }).click();
  await alex.page.locator(`[data-mentions-me=true] a[href$="${chat.id}"]`).waitFor();
  await alex.page.locator(".rail .count").waitFor({ state: "detached" });
  await expectAccessibleAtAllSizes(alex, "room");
  await click(sam, "Delete the room and its messages");
  await click(sam, "Delete for everybody");
  await alex.page.getByText("This room does not exist").waitFor();
});
