import type { ConversationEvent, Participant } from "@frontdesk/client";
import type { OutboxEntry } from "@frontdesk/client/staff";
import { describe, expect, it } from "vitest";
import { createThreadLines, type ThreadContent } from "./thread-lines";

const me: Participant = { kind: "PARTICIPANT_KIND_VISITOR", id: "v" };
const agent: Participant = { kind: "PARTICIPANT_KIND_AGENT", id: "a" };

function messageEvent(seq: number, by: Participant, text: string, minute = seq): ConversationEvent {
  const at = new Date(2026, 0, 5, 12, minute).toISOString();
  return { conversationId: "c", seq, at, by, message: { clientMsgId: `id${seq}`, text } };
}

function outboxEntry(
  id: string,
  text: string,
  status: OutboxEntry["status"] = "queued",
): OutboxEntry {
  const createdAt = new Date(2026, 0, 5, 12, 30).getTime();
  const request = { send: { conversationId: "c", clientMsgId: id, text } };
  return { id, conversationId: "c", order: 1, createdAt, request, status, attempts: 0 };
}

function threadLines(view: Partial<ThreadContent>) {
  return createThreadLines({
    events: [],
    outboxEntries: [],
    me,
    peerReadSeq: 0,
    isShownAsNotice: () => false,
    ...view,
  });
}

const messageLines = (view: Partial<ThreadContent>) =>
  threadLines(view).filter((line) => line.kind === "message");

describe("createThreadLines", () => {
  it("shows the delivery status of own messages", () => {
    const lines = messageLines({
      events: [
        messageEvent(1, me, "one"),
        messageEvent(2, agent, "two"),
        messageEvent(3, me, "three"),
      ],
      outboxEntries: [outboxEntry("x", "four"), outboxEntry("y", "five", "failed")],
      peerReadSeq: 2,
    });
    const marks = lines.map((line) => [line.text, line.deliveryStatus]);
    expect(marks).toEqual([
      ["one", "read"],
      ["two", undefined],
      ["three", "sent"],
      ["four", "waiting"],
      ["five", "failed"],
    ]);
  });

  it("does not group messages with notes or whispers", () => {
    const at = new Date(2026, 0, 5, 12, 2).toISOString();
    const body = { clientMsgId: "n", text: "aside" };
    const lines = messageLines({
      events: [
        messageEvent(1, agent, "one"),
        { conversationId: "c", seq: 2, at, by: agent, note: body },
        { conversationId: "c", seq: 3, at, by: agent, whisper: { ...body, clientMsgId: "w" } },
      ],
    });
    expect(lines.map((line) => [line.messageKind, line.firstInGroup, line.lastInGroup])).toEqual([
      ["message", true, true],
      ["note", true, true],
      ["whisper", true, true],
    ]);
  });

  it("shows a message once while it has an outbox entry and an event", () => {
    const lines = messageLines({
      events: [messageEvent(1, me, "hi")],
      outboxEntries: [outboxEntry("id1", "hi", "sent")],
    });
    expect(lines).toHaveLength(1);
    expect(lines[0]?.key).toBe("mid1");
  });

  it("groups messages by writer until another writes or 5 minutes pass", () => {
    const lines = messageLines({
      events: [
        messageEvent(1, me, "a"),
        messageEvent(2, me, "b"),
        messageEvent(3, agent, "c"),
        messageEvent(4, me, "d", 40),
      ],
    });
    expect(lines.map((line) => [line.firstInGroup, line.lastInGroup])).toEqual([
      [true, false],
      [false, true],
      [true, true],
      [true, true],
    ]);
  });

  it("inserts a day line before the first message of each day", () => {
    const events = [messageEvent(1, me, "a"), messageEvent(2, me, "b", 21 * 60)];
    const kinds = threadLines({ events }).map((line) => line.kind);
    expect(kinds).toEqual(["day", "message", "day", "message"]);
  });
});
