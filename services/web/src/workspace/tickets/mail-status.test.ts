import type { ConversationEvent } from "@frontdesk/client/staff";
import { expect, it } from "vitest";
import { activityText, findMailOfMessage, listAnswerMails } from "./mail-status";

const createEvents = (...bodies: Partial<ConversationEvent>[]): ConversationEvent[] =>
  bodies.map((body, index) => ({
    conversationId: "c1",
    seq: index + 1,
    at: "2026-03-02T10:00:00Z",
    ...body,
  }));

const mailStatus = (data: Record<string, string>) => ({
  activity: { kind: "delivery", data: { channel: "email", ...data } },
});

const answerMail = (state: string, firstSeq: number, seq: number) =>
  mailStatus({ content: "answers", state, first_seq: `${firstSeq}`, seq: `${seq}` });

it("gives each message the latest state of its mail, also after a bounce", () => {
  const mails = listAnswerMails(
    createEvents(
      answerMail("sent", 2, 4),
      answerMail("delayed", 6, 6),
      answerMail("bounced", 4, 4),
      answerMail("sent", 6, 7),
      answerMail("delayed", 8, 8),
      mailStatus({ content: "transcript", state: "sent", first_seq: "5", seq: "5" }),
    ),
  );
  const outcomes = [1, 2, 4, 5, 6, 8].map((seq) => findMailOfMessage(mails, seq)?.outcome);
  expect(outcomes).toEqual([undefined, "failed", "failed", undefined, "sent", "delayed"]);
});

it("describes known activities in its own words, and others in the server's", () => {
  const texts = createEvents(
    mailStatus({ content: "incoming", state: "refused", problem: "automatic_reply" }),
    mailStatus({ content: "answers", state: "delayed", problem: "server_away" }),
    { activity: { kind: "transcript_requested", data: { email: "a@b.example" }, text: "x" } },
    { activity: { kind: "call", text: "a call began" } },
  ).map(activityText);
  expect(texts).toEqual([
    "An incoming mail was refused: it was an automatic reply",
    "The mail with the answer is not delivered yet: the mail server does not answer",
    "The transcript was requested for a@b.example",
    "a call began",
  ]);
});
