// Finds out what became of the emails of a conversation. Pure.

import type { DeliveryState } from "@frontdesk/client/api";
import type { ConversationEvent } from "@frontdesk/client/staff";

export type EmailOutcome = "sent" | "delayed" | "failed";

/** An email with the staff's messages from `firstSeq` to `seq`. */
export interface AnswerEmail {
  firstSeq: number;
  seq: number;
  outcome: EmailOutcome | undefined;
  /** The recipients in Cc whose copy has left. */
  copies: string[];
}

const OUTCOMES = new Map<DeliveryState | undefined, EmailOutcome>([
  ["DELIVERY_STATE_SENT", "sent"],
  ["DELIVERY_STATE_DELAYED", "delayed"],
  ["DELIVERY_STATE_OVERDUE", "delayed"],
  ["DELIVERY_STATE_FAILED", "failed"],
  ["DELIVERY_STATE_BOUNCED", "failed"],
  ["DELIVERY_STATE_REJECTED", "failed"],
]);

/** Undefined for other events. */
export function getEmailStatus({ deliveryAttempted }: ConversationEvent) {
  return deliveryAttempted?.channel === "email" ? deliveryAttempted : undefined;
}

export function getEmailOutcome(event: ConversationEvent): EmailOutcome | undefined {
  const status = getEmailStatus(event);
  // Few customers in a messenger have an address, so a rule that finds none is no failure.
  const isSkipped = status?.content === "DELIVERY_CONTENT_RULE" && status.problem === "no_address";
  return isSkipped ? undefined : OUTCOMES.get(status?.state);
}

/** The addresses in Bcc of a reply. Undefined if it has none. */
export function findBlindCopies(events: readonly ConversationEvent[], replySeq: number) {
  const event = events.find(({ blindCopiesSent }) => blindCopiesSent?.replySeq === replySeq);
  return event?.blindCopiesSent?.addresses;
}

/** Each in its latest state. The newest comes last. */
export function listAnswerEmails(events: readonly ConversationEvent[]): AnswerEmail[] {
  const emails = new Map<number, AnswerEmail>();
  const sentCopies = events
    .map(getEmailStatus)
    .filter(
      (status) =>
        status?.content === "DELIVERY_CONTENT_COPY" && status.state === "DELIVERY_STATE_SENT",
    );
  for (const event of events) {
    const status = getEmailStatus(event);
    if (status?.content !== "DELIVERY_CONTENT_ANSWERS") continue;
    const seq = status.seq ?? 0;
    // A bounce may name only the last message of its email.
    const firstSeq = emails.get(seq)?.firstSeq ?? status.firstSeq ?? 0;
    emails.set(seq, {
      firstSeq,
      seq,
      outcome: getEmailOutcome(event),
      copies: sentCopies
        .flatMap((copy) => (copy?.seq === seq && copy.copyTo) || [])
        .filter((address) => !findBlindCopies(events, seq)?.includes(address)),
    });
  }
  return [...emails.values()];
}

/** A delayed email is replaced by a later one that also carries its messages. */
export function findEmailOfMessage(emails: readonly AnswerEmail[], messageSeq: number) {
  return emails.findLast(({ seq, firstSeq }) => firstSeq <= messageSeq && messageSeq <= seq);
}
