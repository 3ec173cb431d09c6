// Sound and pictures from Chromium's fake devices: a voice message on its way to the agent's player
// and the speech model, and calls without a relay. call-relay.test.mjs adds coturn.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectGoodPage } from "../../browser/support/browser.mjs";
import { expectEnd, expectPicture, openCallPage } from "../../browser/support/calls.mjs";
import { startScriptedModel } from "../../browser/support/scripted-model.mjs";
import { chooseAction, click, setStatusOnline, startAcceptedChat } from "../../browser/support/user-actions.mjs";
import { expectAccessibleAtAllSizes, setUpWorkspaceFixture } from "../../browser/support/workspace-fixture.mjs";

const WORDS = "My teapot arrived broken.";
const fixture = setUpWorkspaceFixture("queues: [{ name: general, offer_timeout: 5m }]");

/** Refuses the microphone once, and then keeps its tracks. */
function watchMicrophone() {
  const open = navigator.mediaDevices?.getUserMedia.bind(navigator.mediaDevices);
  if (!open) return;
  navigator.mediaDevices.getUserMedia = async (wanted) => {
    const stream = window.tracks && (await open(wanted));
    window.tracks = [...(window.tracks ?? []), ...(stream?.getTracks() ?? [])];
    return stream ?? Promise.reject(new DOMException("", "NotAllowedError"));
  };
}

async function recordVoice(visitor, lastButton) {
  await click(visitor, "Record a voice message");
  await visitor.page.getByRole("timer").filter({ hasNotText: "0:00" }).waitFor();
  if (lastButton === "Cancel") await expectGoodPage(visitor, "voice-recording");
  await click(visitor, lastButton);
  await visitor.page.waitForFunction(() => window.tracks.every((track) => track.readyState === "ended"));
}

test("a recording is played, transcribed, found, and removed with its words", async (t) => {
  const { frontdesk, agent } = fixture;
  const call = await frontdesk.createCaller("supervisor");
  const answers = { "whisper voice.wav": " ", "whisper voice.webm": WORDS };
  await call("SetModel", { job: "speech", url: await startScriptedModel(t, answers), model: "whisper" });
  await call("TestModel", { job: "speech" });
  const visitor = await fixture.openPage(t, { permissions: ["microphone"], initScript: watchMicrophone });
  await setStatusOnline(agent);
  await startAcceptedChat(visitor, agent, frontdesk, "Ada", "Listen to this");
  await click(visitor, "Record a voice message");
  await visitor.page.getByText("The microphone is missing or blocked").waitFor();
  await recordVoice(visitor, "Cancel");
  await recordVoice(visitor, "Send");

  const log = agent.page.getByRole("log");
  await log.getByText(WORDS).waitFor();
  await agent.page.locator(".conversation-row", { hasText: WORDS }).waitFor();
  await log.locator("audio").evaluate((audio) => audio.play());
  await expectGoodPage(agent, "voice-workspace");
  await expectGoodPage(visitor, "voice-widget");
  const countHits = async () => (await call("SearchConversations", { text: "teapot" })).hits?.length ?? 0;
  await expectEventually(countHits, 1);

  const conversationId = agent.page.url().split("/").at(-1);
  const read = () => call("ListEvents", { conversationId });
  const { seq } = (await read()).events.find(({ message }) => message?.attachments);
  await call("RemoveMessage", { conversationId, seq });
  assert.doesNotMatch(JSON.stringify([await read(), await call("GetConversation", { conversationId })]), /teapot/);
  await expectEventually(countHits, 0);

  answers["whisper voice.webm"] = { wrong: "form" };
  await recordVoice(visitor, "Send");
  await log.getByText("Could not be transcribed").waitFor();
  assert.deepEqual([...visitor.problems, ...agent.problems], []);
});

test("the agent sees the screen of the one device that takes the call", async (t) => {
  const { agent, browser, frontdesk } = fixture;
  const visitor = await fixture.openPage(t);
  await setStatusOnline(agent);
  await startAcceptedChat(visitor, agent, frontdesk, "Grace", "The checkout hangs");
  await agent.page.getByRole("log").getByText("The checkout hangs").waitFor();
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
  assert.match(JSON.stringify(await callAsColleague("ExportCustomer", { customerId })), /"endReason":"declined"/);
  await callAsColleague("EraseCustomer", { customerId });
  await assert.rejects(call("SyncCall", next), { status: 404 });
});
