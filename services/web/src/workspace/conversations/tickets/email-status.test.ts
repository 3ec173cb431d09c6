import type { DeliveryAttempted, DeliveryState } from "@frontdesk/client/api";
import type { ConversationEvent } from "@frontdesk/client/staff";
import { expect, it } from "vitest";
import { findEmailOfMessage, listAnswerEmails } from "./email-status";
import { eventDetailText } from "./event-details";

const createEvents = (...bodies: Partial<ConversationEvent>[]): ConversationEvent[] =>
  bodies.map((body, index) => ({
    conversationId: "c1",
    seq: index + 1,
    at: "2026-03-02T10:00:00Z",
    ...body,
  }));

const emailStatus = (status: DeliveryAttempted) => ({
  deliveryAttempted: { channel: "email", ...status },
});

const answerEmail = (state: DeliveryState, firstSeq: number, seq: number) =>
  emailStatus({ content: "DELIVERY_CONTENT_ANSWERS", state, firstSeq, seq });

it("gives each message the latest state of its email, also after a bounce", () => {
  const emails = listAnswerEmails(
    createEvents(
      answerEmail("DELIVERY_STATE_SENT", 2, 4),
      answerEmail("DELIVERY_STATE_DELAYED", 6, 6),
      answerEmail("DELIVERY_STATE_BOUNCED", 4, 4),
      answerEmail("DELIVERY_STATE_SENT", 6, 7),
      answerEmail("DELIVERY_STATE_DELAYED", 8, 8),
      emailStatus({
        content: "DELIVERY_CONTENT_TRANSCRIPT",
        state: "DELIVERY_STATE_SENT",
        firstSeq: 5,
        seq: 5,
      }),
    ),
  );
  const outcomes = [1, 2, 4, 5, 6, 8].map((seq) => findEmailOfMessage(emails, seq)?.outcome);
  expect(outcomes).toEqual([undefined, "failed", "failed", undefined, "sent", "delayed"]);
});

it("describes events in its own words, and unknown activities in the server's", () => {
  const texts = createEvents(
    emailStatus({
      content: "DELIVERY_CONTENT_INCOMING",
      state: "DELIVERY_STATE_REJECTED",
      problem: "automatic_reply",
    }),
    emailStatus({
      content: "DELIVERY_CONTENT_ANSWERS",
      state: "DELIVERY_STATE_DELAYED",
      problem: "server_away",
    }),
    { transcriptRequested: { email: "a@b.example" } },
    { linked: { kind: "LINK_KIND_MERGED_WITH", reference: "7K3M9" } },
    { ratedPrivately: { kind: "QUESTION_KIND_SCORE" } },
    { activity: { kind: "call", text: "a call began" } },
  ).map(eventDetailText);
  expect(texts).toEqual([
    "An incoming email was rejected: it was an automatic reply",
    "The email with the answer is not delivered yet: the mail server does not answer",
    "The transcript was requested for a@b.example",
    "Merged with the conversation 7K3M9",
    "Rated 0 of 10 through the link in an email",
    "a call began",
  ]);
});

it("lists only the copies that have left, and names the others", () => {
  const events = createEvents(
    answerEmail("DELIVERY_STATE_SENT", 2, 2),
    emailStatus({
      content: "DELIVERY_CONTENT_COPY",
      state: "DELIVERY_STATE_SENT",
      seq: 2,
      copyTo: "ivo@b.example",
    }),
    emailStatus({
      content: "DELIVERY_CONTENT_COPY",
      state: "DELIVERY_STATE_DELAYED",
      seq: 2,
      copyTo: "kim@b.example",
    }),
  );
  expect(listAnswerEmails(events)[0]?.copies).toEqual(["ivo@b.example"]);
  expect(events.map(eventDetailText)[2]).toBe(
    "The copy for Cc (kim@b.example) is not delivered yet",
  );
});
