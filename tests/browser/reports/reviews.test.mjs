// A supervisor reviews a conversation of the sample, and its agent reads the result.

import assert from "node:assert/strict";
import { test } from "node:test";
import { retryUntilPassing } from "../support/browser.mjs";
import { click } from "../support/user-actions.mjs";
import { expectAccessibleAtAllSizes, PHONE, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture(`queues: [{ name: general }]
scorecards: [{ name: Support, categories: [{ name: Tone }] }]`);

test("a review reaches its agent and the report", async (t) => {
  const { frontdesk, agent } = fixture;
  const at = new Date(Date.now() - 7 * 86_400_000).toISOString();
  const messages = [{ at, text: "Where is my cup?" }, { at, text: "No idea", agent: { email: "agent@demo.example" } }];
  await frontdesk.callAs("supervisor", "ImportRecords", { records: [{ conversation: { externalId: "1", messages } }] });
  await retryUntilPassing(async () => assert.ok((await frontdesk.callAs("supervisor", "GetReviewSample", {})).pending));
  const lead = await fixture.openWorkspace(t, "supervisor");
  await lead.page.setViewportSize(PHONE);
  await click(lead, "More");
  await lead.page.getByRole("menuitem", { name: "Reviews" }).click();
  await lead.page.getByRole("link", { name: "Alex" }).click();
  await lead.page.getByRole("radio", { name: "2", exact: true }).click();
  await lead.page.getByLabel("Comment on this message").last().fill("Look it up");
  await expectAccessibleAtAllSizes(lead, "review");
  await click(lead, "Save review");
  await lead.page.getByText("1 of 1 reviewed").waitFor();
  await expectAccessibleAtAllSizes(lead, "reviews");

  const unread = agent.page.locator('.rail-item[href^="#/reviews"]:has(.count)');
  await unread.click();
  await agent.page.getByRole("link", { name: "25 of 100" }).click();
  await agent.page.locator(".message-line", { hasText: "No idea" }).getByText("Look it up").waitFor();
  await unread.waitFor({ state: "detached" });

  await lead.page.goto(`${frontdesk.workspace}#/reports?period=30`);
  await lead.page.getByRole("link", { name: "Quality score 25" }).click();
  await lead.page.locator('.counted-rows a[href^="#/reviews/"]').waitFor();
});
