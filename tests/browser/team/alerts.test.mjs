// The team hears of work that is not live, and Resolve loses neither a message nor a clock. The tests
// build on each other.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, retryUntilPassing } from "../support/browser.mjs";
import { click } from "../support/user-actions.mjs";
import { setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture(`
queues: [{ name: general }, { name: urgent, answer_within: 1s }]
rules: [{ name: survey, on: resolved, when: { by: agent }, do: [{ ask: stars }] }]
questions: [{ name: stars, kind: stars, text: { en: How did we do? } }]
`);

const call = (method, request) => fixture.frontdesk.callAs("supervisor", method, request);
const readState = async (request) => (await call("GetConversation", request)).conversation;
let overdue;

async function submitForm(name) {
  const form = { kind: "FIRST_MESSAGE_KIND_FORM", customer: { email: `${name}@customer.example` }, text: "Where is my parcel?" };
  return { conversationId: (await call("CreateConversation", form)).conversationId };
}

async function hasSurvey(conversation) {
  const { events } = await call("ListEvents", conversation);
  return events.some(({ ruleFired }) => ruleFired);
}

test("a form and its missed target sound, notify, and count in a hidden tab", async (t) => {
  const initScript = () => {
    window.notified = [];
    window.Notification = class {
      static permission = "granted";
      constructor(title) {
        window.notified.push(title);
      }
      close() {}
    };
    document.hasFocus = () => false;
  };
  await submitForm("Emmy");
  const { page } = await fixture.openWorkspace(t, "agent", { initScript });
  await page.locator('.rail [aria-description="1 waiting"]').waitFor();
  await page.evaluate(() => Object.defineProperty(document, "hidden", { value: true }) && undefined);
  const readNotified = () => page.evaluate(() => window.notified.at(-1));

  overdue = await submitForm("Ada");
  await retryUntilPassing(async () => assert.match(await page.title(), /^\(2\) /));
  await expectEventually(readNotified, "A conversation waits in Unassigned");
  await expectEventually(() => page.evaluate(() => window.toneCount > 0), true);

  await call("UpdateConversation", { ...overdue, queue: "urgent" });
  await expectEventually(readNotified, "An SLA target was missed");
});

test("Undo brings the SLA clock back, and no survey goes out", async () => {
  const { page } = fixture.agent;
  const { dueTimes } = await readState(overdue);
  assert.equal(dueTimes.length, 1);
  await page.goto(`${fixture.frontdesk.workspace}#/inbox/all/${overdue.conversationId}`);
  await page.getByRole("log").getByText("Where is my parcel?").waitFor();

  await click(page, "Resolve");
  await click(page, "Undo");
  await expectEventually(async () => (await readState(overdue)).dueTimes, dueTimes);

  const later = await submitForm("Grace");
  await call("CreateMessage", { ...later, text: "On its way." });
  await call("ResolveConversation", later);
  await expectEventually(() => hasSurvey(later), true);
  assert.equal(await hasSurvey(overdue), false);
});

test("a message that crosses Resolve stops the agent once", async (t) => {
  const { page } = fixture.agent;
  await click(page, "Go online");
  const chat = await fixture.startAcceptedChat(t, "Hedy", "Is it in stock?");
  await page.exposeFunction("crossResolve", () => chat.send("And in green?").stored);
  await page.evaluate(() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function delayResolve(data) {
      if (!data.includes('"resolve"')) return send.call(this, data);
      WebSocket.prototype.send = send;
      window.crossResolve().then(() => send.call(this, data));
    };
  });
  const readPhase = async () => (await readState({ conversationId: chat.id })).phase;

  await click(page, "Resolve");
  await page.getByText("somebody has just written").waitFor();
  await page.getByRole("log").getByText("And in green?").waitFor();
  assert.equal(await readPhase(), "CONVERSATION_PHASE_ASSIGNED");

  await click(page, "Resolve");
  await expectEventually(readPhase, "CONVERSATION_PHASE_RESOLVED");
});

test("the view Missed lists a question until an agent reopens it", async () => {
  const { page } = fixture.agent;
  const at = new Date(Date.now() - 60_000).toJSON();
  const messages = [{ at, text: "Is anybody there?" }];
  const missed = { externalId: "missed", live: true, messages, resolvedAt: at, outcome: "OUTCOME_MISSED" };
  await call("ImportRecords", { records: [{ conversation: missed }] });

  await page.getByRole("link", { name: "Missed" }).click();
  await page.locator(".conversation-row", { hasText: "Is anybody there?" }).click();
  assert.equal(await page.locator(".conversation-row").count(), 1);

  await click(page, "Reopen");
  await expectEventually(async () => (await call("ListConversations", { outcome: "OUTCOME_MISSED" })).conversations ?? [], []);
});
