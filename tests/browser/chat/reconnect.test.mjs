// After a lost connection and after a reload, no message is missing, repeated or out of order.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { getMessageTexts, openPage, saveScreenshot, expectMessages } from "../support/browser.mjs";
import {
  sendAgentMessage,
  sendVisitorMessage,
  signInAndGoOnline,
  signInOnPage,
  startAcceptedChat,
} from "../support/user-actions.mjs";
import { startProxy } from "../support/network-proxy.mjs";
import { browser, frontdesk, setUpFixture } from "../support/fixture.mjs";

let proxy;
let visitor;
let agent;
const expectedMessages = ["I was about to say"];

setUpFixture(async () => {
  proxy = await startProxy();
  visitor = await openPage(browser, { proxy: { server: proxy.url } });
  agent = await openPage(browser);
  await signInAndGoOnline(agent, frontdesk, "agent");
  await startAcceptedChat(visitor, agent, frontdesk, "Grace", expectedMessages[0]);
  await expectMessages(agent.page, expectedMessages);
});

after(() => proxy?.stop());

/** Both pages must show all earlier messages, and then exactly these. */
async function expectWholeThread(...messages) {
  expectedMessages.push(...messages);
  for (const { page } of [agent, visitor]) await expectMessages(page, expectedMessages);
}

const findUnsent = () => visitor.page.locator(".delivery-status[data-delivery-status=waiting]");

test("a disconnected visitor loses no messages", async () => {
  visitor.recordsNetworkErrors = false;
  await visitor.context.setOffline(true);
  proxy.disconnect();

  const fromAgent = ["first", "第二", "الثالث"];
  for (const text of fromAgent) await sendAgentMessage(agent, text);
  const fromVisitor = ["written in a tunnel", "and another"];
  for (const text of fromVisitor) await sendVisitorMessage(visitor, text);
  await visitor.page.getByText("Reconnecting…").waitFor();
  assert.equal(await findUnsent().count(), fromVisitor.length);
  assert.deepEqual(await getMessageTexts(visitor.page), [...expectedMessages, ...fromVisitor]);
  await expectMessages(agent.page, [...expectedMessages, ...fromAgent]);
  await saveScreenshot(visitor.page, "widget-disconnected");

  proxy.reconnect();
  await visitor.context.setOffline(false);
  await expectWholeThread(...fromAgent, ...fromVisitor);
  await visitor.page.getByText("Reconnecting…").waitFor({ state: "detached" });
  assert.equal(await findUnsent().count(), 0);
  visitor.recordsNetworkErrors = true;
});

test("repeated disconnections lose no messages", async () => {
  visitor.recordsNetworkErrors = false;
  for (let round = 1; round <= 5; round += 1) {
    const messages = [`before break ${round}`, `after break ${round}`];
    await sendVisitorMessage(visitor, messages[0]);
    proxy.disconnect();
    proxy.reconnect();
    await sendVisitorMessage(visitor, messages[1]);
    await expectWholeThread(...messages);
  }
  visitor.recordsNetworkErrors = true;
});

test("unsent messages are sent after a reload", async () => {
  visitor.recordsNetworkErrors = false;
  proxy.disconnect();
  await sendVisitorMessage(visitor, "written just before the reload");
  await findUnsent().waitFor();
  proxy.reconnect();
  await visitor.page.reload();
  await expectWholeThread("written just before the reload");
  visitor.recordsNetworkErrors = true;
});

test("the visitor's chat stays open after a reload", async () => {
  await visitor.page.reload();
  await visitor.page.getByRole("dialog", { name: "Chat with us" }).waitFor();
  await expectWholeThread();
  await sendVisitorMessage(visitor, "still me");
  await expectWholeThread("still me");
});

test("the agent stays signed in after a reload", async () => {
  await agent.page.reload();
  await expectWholeThread();
  await agent.page.locator(".status-button", { hasText: "Online" }).waitFor();
  await sendAgentMessage(agent, "still here too");
  await expectWholeThread("still here too");
});

test("a disconnected agent is told so, and the reply arrives once", async () => {
  const inTunnel = await openPage(browser, { proxy: { server: proxy.url } });
  await signInOnPage(inTunnel, frontdesk, "agent", agent.page.url());
  await inTunnel.page.locator(".composer-field").waitFor();
  visitor.recordsNetworkErrors = false;
  proxy.disconnect();
  await sendAgentMessage(inTunnel, "from the train");
  await inTunnel.page.getByText("Your messages and drafts are kept").waitFor();
  proxy.reconnect();
  await expectWholeThread("from the train");
  await inTunnel.context.close();
});

test("both pages continue after the server is killed and restarted", async () => {
  visitor.recordsNetworkErrors = false;
  agent.recordsNetworkErrors = false;
  for (let round = 1; round <= 2; round += 1) {
    await sendAgentMessage(agent, `acknowledged before kill ${round}`);
    await expectWholeThread(`acknowledged before kill ${round}`);
    const restarted = frontdesk.killAndRestart();
    await sendVisitorMessage(visitor, `while it was away ${round}`);
    await restarted;
    await expectWholeThread(`while it was away ${round}`);
  }
  await sendAgentMessage(agent, "and on it goes");
  await expectWholeThread("and on it goes");
  visitor.recordsNetworkErrors = true;
  agent.recordsNetworkErrors = true;
});

test("neither page had an error", () => {
  assert.deepEqual(visitor.problems, []);
  assert.deepEqual(agent.problems, []);
});
