// Reads from a conversation's events what became of a reply in a messenger. Pure.
// A delivery belongs to one message, so the state does not repeat it, and the thread shows its events.

import type { DeliveryAttempted, DeliveryState } from "@frontdesk/client/api";
import type { ConversationEvent } from "@frontdesk/client/staff";

/** Receipts arrive in any order, so the highest one counts. */
const RISING_STATES: (DeliveryState | undefined)[] = [
  "DELIVERY_STATE_SENT",
  "DELIVERY_STATE_DELIVERED",
  "DELIVERY_STATE_READ",
  "DELIVERY_STATE_FAILED",
];

export const isMessenger = (channel = "") => !/^(|email|form)$/.test(channel);

export function readDelivery({ deliveryAttempted }: ConversationEvent) {
  return isMessenger(deliveryAttempted?.channel) ? deliveryAttempted : undefined;
}

/** Undefined if the message does not go to a messenger. An echo has come from there. */
export function findDelivery(
  events: readonly ConversationEvent[],
  { seq, message }: ConversationEvent,
): DeliveryAttempted | undefined {
  if (!isMessenger(message?.delivery?.channel) || message?.source === "MESSAGE_SOURCE_ECHO") return;
  const reports = events
    .map(readDelivery)
    .filter((one) => one !== undefined)
    .filter((one) => (one.firstSeq ?? 0) <= seq && seq <= (one.seq ?? 0))
    .sort((a, b) => RISING_STATES.indexOf(a.state) - RISING_STATES.indexOf(b.state));
  return reports.at(-1) ?? {};
}

/** Whether the reply with this `seq` has failed for good, and nobody has sent it again. */
export function needsResending(events: readonly ConversationEvent[], seq: number): boolean {
  const hasFailed = events.some(
    ({ deliveryReported: report }) =>
      report?.outcome === "DELIVERY_OUTCOME_FAILED" &&
      (report.firstSeq ?? 0) <= seq &&
      seq <= (report.seq ?? 0),
  );
  return hasFailed && !events.some(({ message }) => message?.resentSeq === seq);
}
