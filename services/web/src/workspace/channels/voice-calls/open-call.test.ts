import { expect, it } from "vitest";
import { applyEvents, createChat } from "../../store/chat/fake-chat";
import { alex } from "../../store/fake-browser";
import { findOpenCall } from "./open-call";

it("follows the newest call, also if the end of an earlier one comes late", () => {
  const chat = createChat(alex);
  const first = { offeredAt: "2026-01-01T00:00:00Z" };
  const second = { offeredAt: "2026-01-01T00:05:00Z" };

  const calls = [
    { voiceCallChanged: first },
    { voiceCallChanged: second, by: alex },
    { voiceCallChanged: { ...first, endReason: "unanswered" } },
    { voiceCallChanged: { ...second, isAccepted: true } },
    { voiceCallChanged: { ...second, isAccepted: true, endReason: "hung_up" } },
  ].map((body) => {
    applyEvents(chat, body);
    return findOpenCall(chat.events);
  });

  const offered = { agent: alex, hasStarted: false };
  expect(calls.slice(1)).toEqual([offered, offered, { ...offered, hasStarted: true }, undefined]);
});
