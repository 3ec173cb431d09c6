// The widget and the console show the staff's Markdown safely, and drop a removed message.

import assert from "node:assert/strict";
import { test } from "node:test";
import { saveScreenshot } from "./support/browser.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";
import * as actions from "./support/user-actions.mjs";

const MARKDOWN = `**Hi** [shop](https://a.example) [bad](javascript:alert(1)) <img src=x>
- one
- ![two](https://b.example/c.png)

> \`quoted\``;

let users;
setUpFixture(async (openUsers) => {
  users = await openUsers(2);
});

test("only the staff writes Markdown, and a removed message leaves open pages", async () => {
  const [visitor, agent] = users;
  await actions.signInAndGoOnline(agent, frontdesk, "agent");
  await actions.openWidget(visitor, frontdesk.demo);
  await actions.submitStartForm(visitor, "Ada", "**secret**");
  await actions.acceptOffer(agent, "**secret**");
  await actions.sendAgentMessage(agent, MARKDOWN);
  for (const [name, { page }] of Object.entries({ visitor, agent })) {
    await page.locator(".message-text blockquote").waitFor();
    const tags = await page.locator(".message-text *").evaluateAll((all) => all.map((e) => e.localName));
    assert.equal(tags.join(" "), "p strong a ul li li a blockquote p code");
    await saveScreenshot(page, `markdown-${name}`);
  }
  const { conversations } = await frontdesk.callAs("supervisor", "ListConversations", {});
  const { conversationId } = conversations[0];
  await frontdesk.callAs("supervisor", "RemoveMessage", { conversationId, seq: 2 });
  for (const { page } of [visitor, agent])
    await page.locator(".message-bubble", { hasText: "secret" }).waitFor({ state: "detached" });
});
