import type { ConversationEvent, DueTime } from "@frontdesk/client/staff";
import { describe, expect, it } from "vitest";
import { isShownAsNotice, staffNoticeText } from "../thread/messages/staff-notices";
import {
  formatMoment,
  getDueTone,
  priorityText,
  remainingTimeText,
  type TicketSettings,
  ticketNoticeText,
} from "./ticket-texts";

const NOW = Date.parse("2026-03-02T12:00:00Z");
const SETTINGS: TicketSettings = {
  priorities: [
    { name: "urgent", title: "Urgent", minutes: 240 },
    { name: "low", minutes: -60 },
  ],
  fields: [
    { name: "order", title: "Order number" },
    { name: "sent", kind: "FIELD_KIND_DATE" },
  ],
};

const createEvent = (body: Partial<ConversationEvent>) => ({
  conversationId: "c1",
  seq: 1,
  at: "2026-03-02T12:00:00Z",
  ...body,
});
const noticeOf = (body: Partial<ConversationEvent>) =>
  ticketNoticeText(createEvent(body), SETTINGS, NOW);
const dueIn = (minutes: number): DueTime => ({
  at: new Date(NOW + minutes * 60_000).toISOString(),
});

it("names a priority by its title, its name or its minutes", () => {
  const texts = [240, -60, 0, 7, 250].map((minutes) => priorityText(SETTINGS, minutes));
  expect(texts).toEqual(["Urgent", "Low", "Normal", "+7 min", "Urgent (+250 min)"]);
});

it("due times are overdue, soon or later", () => {
  const tones = [-1, 15, 16].map((minutes) => getDueTone(dueIn(minutes), NOW));
  expect(tones).toEqual(["bad", "warning", undefined]);
  expect(remainingTimeText(dueIn(-5), NOW)).toBe("5m overdue");
  expect(remainingTimeText(dueIn(130), NOW)).toBe("in 2h");
  expect(remainingTimeText(dueIn(239), NOW)).toBe("in 4h");
});

describe("the lines of a conversation", () => {
  it("say until when a chat is snoozed, and why it woke", () => {
    const until = "2026-03-04T12:00:00Z";
    expect(noticeOf({ snoozed: { wakesOn: "WAKES_ON_REPLY" } })).toBe(
      "Snoozed until the customer answers",
    );
    expect(noticeOf({ snoozed: { wakesOn: "WAKES_ON_TIME", until } })).toMatch(
      /^Snoozed until (Wed|Thu)/,
    );
    expect(noticeOf({ snoozed: { wakesOn: "WAKES_ON_REPLY", until } })).toContain("at the latest");
    expect(noticeOf({ queued: { reason: "QUEUED_REASON_VISITOR_REPLIED" } })).toBe(
      "Woke up: the customer answered",
    );
    expect(noticeOf({ queued: { reason: "QUEUED_REASON_STARTED" } })).toBeUndefined();
  });

  it("name changed fields, also one that the site has removed", () => {
    expect(
      noticeOf({ fieldsChanged: { values: { order: "A-7", sent: "2026-01-01", old: "" } } }),
    ).toMatch(/^Order number: A-7 · sent: (Jan 1, |1 Jan )2026 · old was cleared$/);
  });

  it("show a missed target, but not each new due time", () => {
    expect(noticeOf({ targetMissed: { target: "TARGET_RESOLVE" } })).toBe(
      "SLA target missed: Resolution",
    );
    expect(isShownAsNotice(createEvent({ dueTimesChanged: {} }))).toBe(false);
  });

  it("name the email and the webhook of a rule", () => {
    const actions = ["tag", "email", "transcript", "webhook"];
    const ruleFired = { rule: "bye", actions, emailTemplate: "come-back", webhook: "crm" };
    expect(staffNoticeText(createEvent({ ruleFired }))).toBe(
      "The rule “bye” ran: sends an email (“come-back”), emails the transcript, calls a webhook (“crm”)",
    );
  });
});

it("names the year only of a distant moment", () => {
  expect(formatMoment(Date.parse("2024-01-06"), NOW)).toContain("2024");
  expect(formatMoment(Date.parse("2026-01-06"), NOW)).not.toContain("2026");
});
