import type { ConversationEvent } from "@frontdesk/client/staff";
import { expect, it } from "vitest";
import { activityText, findEmailOfMessage, listAnswerEmails } from "./email-status";

const createEvents = (...bodies: Partial<ConversationEvent>[]): ConversationEvent[] =>
  bodies.map((body, index) => ({
    conversationId: "c1",
    seq: index + 1,
    at: "2026-03-02T10:00:00Z",
    ...body,
  }));

const emailStatus = (data: Record<string, string>) => ({
  activity: { kind: "delivery", data: { channel: "email", ...data } },
});

const answerEmail = (state: string, firstSeq: number, seq: number) =>
  emailStatus({ content: "answers", state, first_seq: `${firstSeq}`, seq: `${seq}` });

it("gives each message the latest state of its email, also after a bounce", () => {
  const emails = listAnswerEmails(
    createEvents(
      answerEmail("sent", 2, 4),
      answerEmail("delayed", 6, 6),
      answerEmail("bounced", 4, 4),
      answerEmail("sent", 6, 7),
      answerEmail("delayed", 8, 8),
      emailStatus({ content: "transcript", state: "sent", first_seq: "5", seq: "5" }),
    ),
  );
  const outcomes = [1, 2, 4, 5, 6, 8].map((seq) => findEmailOfMessage(emails, seq)?.outcome);
  expect(outcomes).toEqual([undefined, "failed", "failed", undefined, "sent", "delayed"]);
});

it("describes known activities in its own words, and others in the server's", () => {
  const texts = createEvents(
    emailStatus({ content: "incoming", state: "rejected", problem: "automatic_reply" }),
    emailStatus({ content: "answers", state: "delayed", problem: "server_away" }),
    { activity: { kind: "transcript_requested", data: { email: "a@b.example" }, text: "x" } },
    { activity: { kind: "call", text: "a call began" } },
  ).map(activityText);
  expect(texts).toEqual([
    "An incoming email was rejected: it was an automatic reply",
    "The email with the answer is not delivered yet: the mail server does not answer",
    "The transcript was requested for a@b.example",
    "a call began",
  ]);
});

it("lists only the copies that have left, and names the others", () => {
  const events = createEvents(
    answerEmail("sent", 2, 2),
    emailStatus({ content: "copy", state: "sent", seq: "2", cc: "ivo@b.example" }),
    emailStatus({ content: "copy", state: "delayed", seq: "2", cc: "kim@b.example" }),
  );
  expect(listAnswerEmails(events)[0]?.copies).toEqual(["ivo@b.example"]);
  expect(events.map(activityText)[2]).toBe("The copy for Cc (kim@b.example) is not delivered yet");
});
