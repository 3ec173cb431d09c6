import { describe, expect, it } from "vitest";
import type { EventPush } from "../generated/schema.js";
import { ConversationCursor } from "./conversation-cursor.js";

const eventPush = (seq: number, previousSeq: number): EventPush => ({
  event: { conversationId: "c", seq, at: "2026-01-01T00:00:00Z" },
  ...(previousSeq > 0 && { previousSeq }),
});

describe("ConversationCursor", () => {
  it("applies the next event and drops repeated ones", () => {
    const cursor = new ConversationCursor(0, false);
    expect(cursor.advanceToEvent(eventPush(1, 0))).toBe("apply");
    expect(cursor.advanceToEvent(eventPush(1, 0))).toBe("duplicate");
    expect(cursor.advanceToEvent(eventPush(2, 1))).toBe("apply");
    expect(cursor.advanceToEvent(eventPush(1, 0))).toBe("duplicate");
    expect(cursor.seq).toBe(2);
    expect(cursor.isConfirmed).toBe(true);
  });

  it("reports a gap and does not advance", () => {
    const cursor = new ConversationCursor(3, true);
    expect(cursor.advanceToEvent(eventPush(6, 5))).toBe("gap");
    expect(cursor.seq).toBe(3);
  });

  it("ignores gaps of events that this reader may not see", () => {
    const cursor = new ConversationCursor(3, true);
    expect(cursor.advanceToEvent(eventPush(7, 3))).toBe("apply");
    // The cursor may be at an event that only the staff can see.
    const onNote = new ConversationCursor(8, true);
    expect(onNote.advanceToEvent(eventPush(9, 7))).toBe("apply");
  });

  it("is behind until it reaches the head", () => {
    const cursor = new ConversationCursor(3, true);
    cursor.headSeq = 5;
    expect(cursor.isBehind).toBe(true);
    cursor.advanceToEvent(eventPush(5, 3));
    expect(cursor.isBehind).toBe(false);
  });
});
