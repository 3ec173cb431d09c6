import type { ConversationEvent } from "@frontdesk/client/staff";
import { expect, it } from "vitest";
import { findDelivery } from "./deliveries";
import { describeLength, describeWindow } from "./reply-limits";

it.each([
  [["DELAYED", "WAITING"], "WAITING"],
  [["READ", "DELIVERED", "SENT"], "READ"],
  [["SENT", "FAILED", "READ"], "FAILED"],
] as const)("shows the states %s as %s", (states, highest) => {
  const shown = `DELIVERY_STATE_${highest}`;
  const events = states.map(
    (state): ConversationEvent => ({
      conversationId: "",
      seq: 9,
      at: "",
      deliveryAttempted: { channel: "qq", firstSeq: 2, seq: 3, state: `DELIVERY_STATE_${state}` },
    }),
  );
  const reply = { conversationId: "", at: "", message: { delivery: { channel: "qq" } } };
  const found = [2, 3, 4].map((seq) => findDelivery(events, { ...reply, seq })?.state);
  expect(found).toEqual([shown, shown, undefined]);
});

it("tells what is left of the window and the allowance", () => {
  const limits = { closesAt: "1970-01-02T07:00:00Z", messagesLeft: 2 };
  expect(describeWindow(limits, 0).text).toBe("2 messages left · 31h 00m to reply");
  expect(describeWindow(limits, 1e9).text).toMatch(/window has closed/);
  expect(describeWindow({ messagesLeft: 0 }, 0).warns).toBe(true);
  expect(describeWindow({}, 0)).toEqual({ text: "", warns: false });
});

it("counts parts and segments without Markdown", () => {
  const [sms, text] = [{ countsSmsSegments: true }, "a".repeat(159)];
  expect(describeLength(sms, `**${text}**\\_`)).toBe("1 segment");
  expect(describeLength(sms, `${text}’`)).toMatch(/^3 segments.*’/);
  expect(describeLength({ maxTextLength: 4 }, "你好")).toBe("");
  expect(describeLength({ maxTextLength: 4, countsBytes: true }, "你好")).toMatch(/2 messages/);
});
