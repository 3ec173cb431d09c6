// The supervisor's board: shows queues and agents live, watches a chat, sends a whisper that the
// visitor never receives, joins the chat, releases it from its agent and takes it over.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectAccessible, retryUntilPassing, saveScreenshot } from "./support/browser.mjs";
import {
  ACCOUNT_NAMES,
  acceptOffer,
  sendAgentMessage,
  setStatusOnline,
  openWidget,
  signInOnPage,
  submitStartForm,
  sendVisitorMessage,
} from "./support/user-actions.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";

const WHISPER_TEXT = "Offer her a refund";

let visitor;
let agent;
let supervisor;

setUpFixture(async (openUsers) => {
  const viewport = { width: 1440, height: 900 };
  [visitor, agent, supervisor] = await openUsers(3, { reducedMotion: "reduce", viewport });
});

const summaryTile = (name) =>
  supervisor.page.locator(".summary-tiles > div", {
    has: supervisor.page.getByText(name, { exact: true }),
  });
const conversationRow = (name) =>
  supervisor.page.locator(".conversations tbody tr", { hasText: name });
const watchedChat = () => supervisor.page.locator(".watched-chat");

async function sendSupervisorMessage(label, text) {
  const field = watchedChat().getByRole("textbox", { name: label, exact: true });
  await field.fill(text);
  await field.press("Enter");
}

test("an agent is sent to the console", async () => {
  await signInOnPage(agent, frontdesk, "agent", frontdesk.supervisor);
  await agent.page.getByText("Only for supervisors").waitFor();
  await expectAccessible(agent);
  await agent.page.getByRole("link", { name: "To the console" }).click();
  await agent.page.getByText("No chat selected").waitFor();
});

test("an empty site lists no conversations", async () => {
  await signInOnPage(supervisor, frontdesk, "supervisor", frontdesk.supervisor);
  await supervisor.page.getByText("There are no live chats.").waitFor();
  await supervisor.page.locator(".queues tbody tr").first().waitFor();
  await saveScreenshot(supervisor.page, "board-empty");
  await expectAccessible(supervisor);
});

test("a waiting visitor is listed and gets a higher priority", async () => {
  await openWidget(visitor, frontdesk.demo);
  await submitStartForm(visitor, "Emmy", "My order is late");
  await conversationRow("Emmy").waitFor();
  await retryUntilPassing(async () => assert.match(await summaryTile("Waiting").innerText(), /1$/));
  await conversationRow("Emmy").getByRole("button", { name: "Emmy" }).click();
  await watchedChat().locator(".message-bubble", { hasText: "My order is late" }).waitFor();
  await watchedChat().getByRole("button", { name: "Priority" }).click();
  const dialog = supervisor.page.getByRole("dialog");
  await dialog.getByRole("button", { name: "+30 min" }).click();
  await expectAccessible(supervisor);
  await dialog.getByRole("button", { name: "Set" }).click();
  await conversationRow("Emmy").getByText("+30 min").waitFor();
  await saveScreenshot(supervisor.page, "board-waiting");
});

test("the board shows the agent who accepts the chat", async () => {
  await setStatusOnline(agent);
  await acceptOffer(agent, "My order is late");
  await conversationRow("Emmy").getByText(ACCOUNT_NAMES.agent).waitFor();
  await retryUntilPassing(async () =>
    assert.match(await summaryTile("With agents").innerText(), /1$/),
  );
  await supervisor.page
    .locator(".agents tbody tr", { hasText: "Online" })
    .getByText("1/")
    .waitFor();
});

test("the supervisor watches the chat without being seen", async () => {
  await sendAgentMessage(agent, "Let me look");
  await sendVisitorMessage(visitor, "Please do");
  await watchedChat().locator(".message-bubble", { hasText: "Please do" }).waitFor();
  await watchedChat().getByText("do not see you").waitFor();
  assert.equal(await visitor.page.getByText(ACCOUNT_NAMES.supervisor).count(), 0);
});

test("a whisper reaches the agent and never the visitor", async () => {
  await sendSupervisorMessage("Whisper", WHISPER_TEXT);
  await agent.page
    .locator(".message-line[data-message-kind=whisper]", { hasText: WHISPER_TEXT })
    .waitFor();
  await watchedChat()
    .locator(".message-line[data-message-kind=whisper]", { hasText: WHISPER_TEXT })
    .waitFor();
  await sendAgentMessage(agent, "You get your money back");
  await visitor.page.locator(".message-bubble", { hasText: "money back" }).waitFor();
  const widgetHtml = await visitor.page.locator("frontdesk-chat [role=dialog]").innerHTML();
  assert.ok(!widgetHtml.includes(WHISPER_TEXT));
  await saveScreenshot(supervisor.page, "board-whisper");
  await saveScreenshot(agent.page, "console-whispered");
  await expectAccessible(supervisor, agent);
});

test("the filter selects conversations", async () => {
  await supervisor.page.getByLabel("Search the conversations").fill("nobody of this name");
  await supervisor.page.getByText("No conversation matches the filter.").waitFor();
  await supervisor.page.getByLabel("Search the conversations").fill("emm");
  await conversationRow("Emmy").waitFor();
  await supervisor.page.getByLabel("State", { exact: true }).selectOption("waiting");
  await conversationRow("Emmy").waitFor({ state: "detached" });
  await supervisor.page.getByLabel("State", { exact: true }).selectOption("any");
  await supervisor.page.getByLabel("Search the conversations").fill("");
});

test("the supervisor joins the chat and leaves it", async () => {
  await watchedChat().getByRole("button", { name: "Join" }).click();
  const name = ACCOUNT_NAMES.supervisor;
  await visitor.page.locator(".notice-line", { hasText: `${name} joined` }).waitFor();
  await sendSupervisorMessage("Reply", "I am sorry about that");
  await visitor.page.locator(".message-bubble", { hasText: "I am sorry" }).waitFor();
  await agent.page.locator(".message-bubble", { hasText: "I am sorry" }).waitFor();
  await saveScreenshot(supervisor.page, "board-joined");
  await watchedChat().getByRole("button", { name: "Leave" }).click();
  await visitor.page.locator(".notice-line", { hasText: `${name} left` }).waitFor();
  await watchedChat().getByText("do not see you").waitFor();
});

test("only an online supervisor can take over the chat", async () => {
  await watchedChat().getByRole("button", { name: "Take over" }).click();
  await supervisor.page
    .getByText("To take over a chat, you must be online and have a free slot.")
    .waitFor();
  await setStatusOnline(supervisor);
  await watchedChat().getByRole("button", { name: "Take over" }).click();
  await agent.page.getByText("This chat is no longer yours.").waitFor();
  await sendSupervisorMessage("Reply", "I look after you now");
  await visitor.page.locator(".message-bubble", { hasText: "I look after you now" }).waitFor();
  await watchedChat().getByRole("link", { name: "Continue in the console" }).waitFor();
  await saveScreenshot(supervisor.page, "board-taken-over");
});

test("a chat that is put back goes to another agent", async () => {
  await watchedChat().getByRole("button", { name: "Put back" }).click();
  const dialog = supervisor.page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill("End of shift");
  await expectAccessible(supervisor);
  await dialog.getByRole("button", { name: "Put back" }).click();
  await acceptOffer(agent, "My order is late");
  await conversationRow("Emmy").getByText(ACCOUNT_NAMES.agent).waitFor();
  await watchedChat().getByText("do not see you").waitFor();
});

test("no page had an error", () => {
  for (const { problems } of [visitor, agent, supervisor]) assert.deepEqual(problems, []);
});
