// Voice messages, from Chromium's fake microphone to the agent's player and the speech model.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectGoodPage } from "./support/browser.mjs";
import { startScriptedModel } from "./support/scripted-model.mjs";
import { click, setStatusOnline, startAcceptedChat } from "./support/user-actions.mjs";
import { setUpWorkspaceFixture } from "./support/workspace-fixture.mjs";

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
