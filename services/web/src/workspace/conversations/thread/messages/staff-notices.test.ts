import type { ConversationEvent } from "@frontdesk/client/staff";
import { expect, it } from "vitest";
import { alex, sam } from "../../../store/fake-browser";
import { signedMinutesText } from "../../tickets/ticket-texts";
import { staffNoticeText } from "./staff-notices";

const noticeTextOf = (body: Partial<ConversationEvent>) =>
  staffNoticeText({ conversationId: "c", seq: 1, at: "2026-01-01T00:00:00Z", by: sam, ...body });

it("does not confuse who acts with who is affected", () => {
  expect(noticeTextOf({ agentInvited: { agent: alex, note: "tax" } })).toBe(
    "Sam asked Alex to join: tax",
  );
  expect(noticeTextOf({ guestLeft: { agent: alex } })).toBe("Alex left");
  expect(noticeTextOf({ guestLeft: { agent: alex, dismissed: true } })).toBe("Sam removed Alex");
  expect(noticeTextOf({ released: { agent: alex, reason: "RELEASED_REASON_TAKEN_OVER" } })).toBe(
    "Sam took the conversation over from Alex",
  );
  expect(noticeTextOf({ released: { agent: alex, reason: "RELEASED_REASON_FORCED" } })).toBe(
    "Sam took the conversation from Alex",
  );
});

it("describes unknown events of a newer server", () => {
  expect(noticeTextOf({})).toBe("Unknown event");
  expect(noticeTextOf({ queued: { queue: "tax", reason: "QUEUED_REASON_NEW" as never } })).toBe(
    "Waiting in tax",
  );
});

it("puts a sign before minutes", () => {
  expect([signedMinutesText(10), signedMinutesText(-10)]).toEqual(["+10 min", "−10 min"]);
});
