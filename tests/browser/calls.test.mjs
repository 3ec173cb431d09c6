// Calls without a relay, from the agent's offer to the end. call-relay.mjs adds coturn.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectGoodPage } from "./support/browser.mjs";
import { expectEnd, expectPicture, openCallPage } from "./support/calls.mjs";
import { chooseAction, click, setStatusOnline, startAcceptedChat } from "./support/user-actions.mjs";
import { expectAccessibleAtAllSizes, setUpWorkspaceFixture } from "./support/workspace-fixture.mjs";

const fixture = setUpWorkspaceFixture("queues: [{ name: general, offer_timeout: 5m }]");

test("the agent sees the screen of the one device that takes the call", async (t) => {
  const { agent, browser, frontdesk } = fixture;
  const visitor = await fixture.openPage(t);
  await setStatusOnline(agent);
  await startAcceptedChat(visitor, agent, frontdesk, "Ada", "The checkout hangs");
  await chooseAction(agent, "Call or share screen");
  await agent.page.getByText("No relay is set").waitFor();
  await expectGoodPage(agent, "call-dialog");
  const [page] = await Promise.all([agent.context.waitForEvent("page"), click(agent, "Send the link")]);
  const link = await visitor.page.getByRole("log").getByRole("link", { name: "Join the call" }).getAttribute("href");
  await page.getByRole("button", { name: "Mute", exact: true }).waitFor();
  await agent.page.reload();
  await agent.page.getByRole("button", { name: "Open the call" }).waitFor();

  const [customer, otherDevice] = await Promise.all([1, 2].map(() => openCallPage(t, browser, link)));
  await otherDevice.page.getByRole("button", { name: "Decline" }).waitFor();
  await expectAccessibleAtAllSizes(otherDevice, "call-invitation");
  await expectPicture(customer, { page }, "screen");
  await expectEnd("on another device", otherDevice);
  await agent.page.getByText("Alex is in a call").waitFor();
  await click(page, "Hang up");
  await expectEnd("The call has ended", customer, { page });
  await agent.page.getByRole("log").getByText("The call has ended").waitFor();
  await customer.page.reload();
  await expectEnd("The call has ended", customer);
  assert.equal(await customer.page.getByRole("button").count(), 0);
  assert.deepEqual(customer.problems, []);

  await agent.page.evaluate(() => Object.defineProperty(window, "isSecureContext", { value: false }));
  await chooseAction(agent, "Call or share screen");
  await agent.page.getByText("Calls need HTTPS").waitFor();
  assert.equal(await agent.page.getByRole("button", { name: "Send the link" }).count(), 0);
});

test("a link opens only its running call, which export and erasure cover", async () => {
  const [call, callAsColleague] = await Promise.all(["agent", "supervisor"].map(fixture.frontdesk.createCaller));
  const form = { kind: "FIRST_MESSAGE_KIND_FORM", customer: { email: "bo@shop.test" }, text: "Hi" };
  const { conversationId, visitor } = await call("CreateConversation", form);
  const offer = { conversationId, text: "https://desk.example/call/" };
  const agent = { ...(await call("OfferCall", offer)), deviceId: "laptop" };
  assert.equal((await call("OfferCall", offer)).secret, agent.secret);
  await assert.rejects(callAsColleague("OfferCall", offer), { status: 409 });
  const [, secret] = JSON.stringify(await call("ListEvents", { conversationId })).match(/call\/#(\w+)/);
  assert.equal((await call("SyncCall", agent)).relay, undefined);
  assert.equal((await call("GetCallRelay", {})).credential, undefined);
  await call("SyncCall", { secret, endReason: "hung_up" });
  for (const side of [agent, { secret, deviceId: "phone" }])
    assert.deepEqual(await call("SyncCall", side), { endReason: "declined" });

  const [next, customerId] = [await call("OfferCall", offer), visitor.id];
  // The export has the replies to a form only once its address is verified.
  const trial = await callAsColleague("EraseCustomer", { customerId, dryRun: true });
  assert.equal(trial.unexportedReferences.length, 1);
  await call("UpdateCustomer", { customerId, addAddresses: [{ address: form.customer.email, verified: true }] });
  assert.match(JSON.stringify(await callAsColleague("ExportCustomer", { customerId })), /call ended: declined/);
  await callAsColleague("EraseCustomer", { customerId });
  await assert.rejects(call("SyncCall", next), { status: 404 });
});
