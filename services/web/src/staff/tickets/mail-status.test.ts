import type { ConversationEvent, ConversationState } from "@frontdesk/client/staff";
import { describe, expect, it } from "vitest";
import { ada, alex } from "../fake-browser";
import { StaffChat } from "../staff-chat";
import type { StaffStore } from "../staff-store";
import { replyByMailText } from "./mail-labels";
import {
  findMailOfMessage,
  getMailOutcome,
  listAnswerMails,
  type MailStatus,
  mailNoticeText,
} from "./mail-status";

const NOW = Date.parse("2026-03-02T12:00:00Z");
const LEFT_AT = "2026-03-02T11:00:00Z";

const createEvents = (...bodies: Partial<ConversationEvent>[]): ConversationEvent[] =>
  bodies.map((body, index) => ({
    conversationId: "c1",
    seq: index + 1,
    at: "2026-03-02T10:00:00Z",
    ...body,
  }));

const answerMail = (state: MailStatus["state"], firstSeq: number, seq: number) => ({
  mailStatusChanged: { kind: "MAIL_KIND_ANSWERS", state, firstSeq, seq } satisfies MailStatus,
});

it("gives each message the latest state of its mail, also after a bounce", () => {
  const mails = listAnswerMails(
    createEvents(
      answerMail("MAIL_STATE_SENT", 2, 4),
      answerMail("MAIL_STATE_DELAYED", 6, 6),
      answerMail("MAIL_STATE_BOUNCED", 4, 4),
      answerMail("MAIL_STATE_SENT", 6, 7),
      answerMail("MAIL_STATE_DELAYED", 8, 8),
      { mailStatusChanged: { kind: "MAIL_KIND_TRANSCRIPT", state: "MAIL_STATE_SENT", seq: 5 } },
    ),
  );
  const outcomes = [1, 2, 4, 5, 6, 8].map((seq) => getMailOutcome(findMailOfMessage(mails, seq)));
  expect(outcomes).toEqual([undefined, "failed", "failed", undefined, "sent", "delayed"]);
});

it("gives the reason of a mail that was refused or delayed", () => {
  const texts = createEvents(
    {
      mailStatusChanged: {
        kind: "MAIL_KIND_INCOMING",
        state: "MAIL_STATE_REFUSED",
        problem: "MAIL_PROBLEM_AUTOMATIC_REPLY",
      },
    },
    {
      mailStatusChanged: {
        kind: "MAIL_KIND_ANSWERS",
        state: "MAIL_STATE_DELAYED",
        problem: "MAIL_PROBLEM_SERVER_AWAY",
      },
    },
  ).map(mailNoticeText);
  expect(texts).toEqual([
    "An incoming mail was refused: it was an automatic reply",
    "The mail with the answer is not delivered yet: the mail server does not answer",
  ]);
});

describe("the hint above the composer", () => {
  function hintFor(
    state: Partial<ConversationState>,
    events: Partial<ConversationEvent>[] = [],
    sendsMail = true,
  ) {
    const uploadFile = () => Promise.reject();
    const chat = new StaffChat("c1", {
      me: () => alex,
      onChange() {},
      sendTyping() {},
      uploadFile,
    });
    chat.applyConversationState({
      conversationId: "c1",
      phase: "CONVERSATION_PHASE_ASSIGNED",
      visitor: ada,
      agent: alex,
      ...state,
    });
    chat.setVisitorLeftAt(state.visitorLeftAt);
    for (const event of createEvents(...events)) chat.applyEvent(event);
    return replyByMailText({ welcome: { sendsMail }, serverTimeMs: () => NOW } as StaffStore, chat);
  }
  const mailAddress = "ada@example.com";

  it("names the address of a visitor who has left or has written by mail", () => {
    expect(hintFor({ mailAddress, visitorLeftAt: LEFT_AT })).toBe(
      "Ada has left. Your reply goes out by mail to ada@example.com.",
    );
    expect(hintFor({ mailAddress }, [{ by: ada, message: { text: "Hi", mail: {} } }])).toMatch(
      /^Ada wrote by mail/,
    );
    expect(
      hintFor({ visitorLeftAt: LEFT_AT }, [{ contactProvided: { email: "new@example.com" } }]),
    ).toContain("new@example.com");
  });

  it("promises no mail that would not go out", () => {
    expect(hintFor({ mailAddress })).toBeUndefined();
    expect(hintFor({ visitorLeftAt: LEFT_AT })).toBeUndefined();
    expect(hintFor({ mailAddress, visitorLeftAt: LEFT_AT }, [], false)).toBeUndefined();
    expect(
      hintFor({ mailAddress, visitorLeftAt: LEFT_AT }, [answerMail("MAIL_STATE_BOUNCED", 1, 1)]),
    ).toMatch(/did not arrive/);
  });
});
