// Tests the sentences about the assistant's actions.

import { expect, test } from "vitest";
import { describeAction } from "./action-sentence";

test.each([
  ["cancel-order", true, '{"order":10533}', "cancelled order 10533"],
  ["cancelOrder", true, '{"order_id":90071992547409931}', "cancelled order 90071992547409931"],
  [
    "update_address",
    true,
    '{"order":"7","address":"5 Quay Road"}',
    "changed address (order: 7, address: 5 Quay Road)",
  ],
  ["list-orders", false, "{}", "looked up orders"],
  ["refund-status", false, '{"order":"7"}', "looked up refund status (order: 7)"],
  ["read-message", true, "{}", "ran “Read message”"],
  ["pause-plan", true, "", "ran “Pause plan”"],
  ["refund-status", undefined, "{}", "ran “Refund status”"],
])("%s is told as what it did", (action, isWrite, values, told) => {
  const step = { state: "done", action, isWrite, arguments: values };

  expect(describeAction(step)).toBe(`The assistant ${told}.`);
});

test("an action that the shop rejected does not sound done", () => {
  const step = {
    state: "rejected",
    action: "cancel-order",
    isWrite: true,
    arguments: '{"order":"7"}',
  };

  expect(describeAction(step)).toBe("The shop rejected “Cancel order” (order: 7).");
});
