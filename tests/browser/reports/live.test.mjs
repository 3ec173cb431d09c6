// The page Live: trouble comes first, a supervisor assigns from there, and no conversation is missing.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Agent } from "@frontdesk/client/staff";
import { expectEventually, expectOnlyRejection, saveScreenshot } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { chooseAction, click, sendAgentMessage, signIn } from "../support/user-actions.mjs";

let supervisor;

setUpFixture(async (openUsers) => {
  await frontdesk.apply("queues: [{ name: general }, { name: sales, title: Sales team, answer_within: 1s }]");
  [supervisor] = await openUsers(1, { viewport: { width: 1440, height: 900 } });
  await signIn(supervisor, frontdesk, "supervisor", "#/live");
  await supervisor.page.getByText("Nothing is late.").waitFor();
});

const findList = (name) => supervisor.page.getByRole("list", { name });
const findRow = (list, hasText) => findList(list).locator("li", { hasText });

async function assignToAlex(row) {
  await click(row, "Assign");
  await supervisor.page.getByRole("option", { name: "Alex" }).click();
}

test("a late question comes first, and can go to an agent who is offline", async () => {
  const question = { customer: { email: "ada@customer.test" }, text: "Any news?", queue: "sales" };
  await frontdesk.callAs("supervisor", "CreateConversation", { ...question, kind: "FIRST_MESSAGE_KIND_FORM" });
  const row = findRow("Needs attention", /Sales team.*overdue.*Any news/);
  await assignToAlex(row);
  await row.getByRole("button", { name: "Alex" }).waitFor();
  assert.equal(await supervisor.page.getByText("Any news?").count(), 1);
});

test("a live chat goes only to an agent who is online, and shows its last message", async (t) => {
  const { page } = supervisor;
  const chat = await frontdesk.connectVisitor(t).start({ text: "My order is late" });
  await assignToAlex(findRow("Waiting in live chat", "My order"));
  await page.getByText("A live chat needs an agent who is online").waitFor();
  expectOnlyRejection(supervisor, 409);

  const agent = new Agent(frontdesk.listen, frontdesk.loginOf("agent"));
  t.after(() => agent.close());
  await agent.setStatus("AGENT_STATUS_ONLINE");
  await chat.send("Hello?").stored;
  await assignToAlex(findRow("Waiting in live chat", "ringing"));
  await findRow("Chatting now", "Hello?").waitFor();
  await page.locator(".live-team li", { hasText: /Alex.*1 chat.*1\/4/ }).waitFor();
  await saveScreenshot(page, "live");

  await page.locator(".live-team").getByRole("button", { name: "Sam" }).click();
  await page.getByText("Nobody is chatting.").waitFor();
  await click(page, "Show everybody's");
  await findRow("Chatting now", "Hello?").getByRole("link").click();
  await page.getByRole("log").getByText("My order is late").waitFor();
  await chooseAction(supervisor, "Join");
  await sendAgentMessage(supervisor, "I am sorry");
  await expectEventually(() => chat.messages.at(-1).text, "I am sorry");
  await page.goBack();
  await findRow("Chatting now", "+ Sam").waitFor();
});

test("each of more than 500 conversations can be reached", async () => {
  const { page } = supervisor;
  const texts = Array.from({ length: 510 }, (_, index) => `Question ${index}`);
  const emails = texts.map((text, index) => ({
    externalId: text,
    messages: [{ text, at: new Date(Date.now() - 3_600_000 + index * 1_000).toISOString() }],
  }));
  while (emails.length > 0)
    await frontdesk.callAs("supervisor", "ImportRecords", { records: emails.splice(0, 100).map((conversation) => ({ conversation })) });
  await expectEventually(async () => (await frontdesk.callAs("supervisor", "ListConversations", {})).totalSize, 512);
  const shown = findList("Waiting for a reply").locator("p");
  while (texts.length > 0) {
    await expectEventually(() => shown.allInnerTexts(), texts.splice(0, 20));
    if (texts.length > 0) await click(page, "Next page");
  }
  assert.deepEqual(supervisor.problems, []);
});

test("the server finds a colleague of a large team, for the board and for an assignment", async () => {
  const { page } = supervisor;
  const names = [...Array.from({ length: 60 }, (_, index) => `Person ${index}`), "Zoë"];
  const agents = names.map((name, index) => ({ name, email: `person-${index}@team.test` }));
  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document: JSON.stringify({ agents }) });
  await page.reload();
  const members = page.locator(".live-team li strong");
  await expectEventually(() => members.count(), 30);

  await page.getByRole("searchbox", { name: "Search colleagues" }).fill("zoe");
  await expectEventually(() => members.allInnerTexts(), ["Zoë"]);

  const row = findRow("Waiting for a reply", "Question 0");
  await click(row, "Assign");
  await page.getByRole("combobox", { name: "Assign" }).fill("zoe");
  await page.getByRole("option", { name: "Zoë" }).click();
  await row.getByRole("button", { name: "Zoë" }).waitFor();
});
