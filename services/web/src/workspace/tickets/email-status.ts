// Finds out what became of the emails of a conversation, and describes activities. Pure.

import type { ConversationEvent } from "@frontdesk/client/staff";
import { t } from "./texts";

export type EmailOutcome = "sent" | "delayed" | "failed";

/** An email with the staff's messages from `firstSeq` to `seq`. */
export interface AnswerEmail {
  firstSeq: number;
  seq: number;
  outcome: EmailOutcome | undefined;
  /** The recipients in Cc whose copy has left. */
  copies: string[];
}

const OUTCOMES = new Map<string | undefined, EmailOutcome>([
  ["sent", "sent"],
  ["delayed", "delayed"],
  ["overdue", "delayed"],
  ["failed", "failed"],
  ["bounced", "failed"],
  ["rejected", "failed"],
]);

/** Undefined for other events. */
export function getEmailStatus({ activity }: ConversationEvent) {
  const isStatus = activity?.kind === "delivery" && activity.data?.channel === "email";
  return isStatus ? activity.data : undefined;
}

export function getEmailOutcome(event: ConversationEvent): EmailOutcome | undefined {
  const status = getEmailStatus(event);
  // Few customers in a messenger have an address, so a rule that finds none is no failure.
  const isSkipped = status?.content === "rule" && status.problem === "no_address";
  return isSkipped ? undefined : OUTCOMES.get(status?.state);
}

/** The event with a reply's addresses in Bcc, which directly follows the reply. */
export function findBccEvent(events: readonly ConversationEvent[], replySeq: number) {
  return events.find(
    ({ seq, activity }) =>
      seq === replySeq + 1 && activity?.kind === "blind_copies" && activity.text,
  );
}

function isInBcc(events: readonly ConversationEvent[], replySeq: number, address: string) {
  return findBccEvent(events, replySeq)?.activity?.data?.addresses?.split(" ").includes(address);
}

/** Each in its latest state. The newest comes last. */
export function listAnswerEmails(events: readonly ConversationEvent[]): AnswerEmail[] {
  const emails = new Map<number, AnswerEmail>();
  const sentCopies = events
    .map(getEmailStatus)
    .filter((status) => status?.content === "copy" && status.state === "sent");
  for (const event of events) {
    const status = getEmailStatus(event);
    if (status?.content !== "answers") continue;
    const seq = Number(status.seq);
    // A bounce may name only the last message of its email.
    const firstSeq = emails.get(seq)?.firstSeq ?? Number(status.first_seq);
    emails.set(seq, {
      firstSeq,
      seq,
      outcome: getEmailOutcome(event),
      copies: sentCopies
        .flatMap((copy) => (Number(copy?.seq) === seq && copy?.cc) || [])
        .filter((address) => !isInBcc(events, seq, address)),
    });
  }
  return [...emails.values()];
}

/** A delayed email is replaced by a later one that also carries its messages. */
export function findEmailOfMessage(emails: readonly AnswerEmail[], messageSeq: number) {
  return emails.findLast(({ seq, firstSeq }) => firstSeq <= messageSeq && messageSeq <= seq);
}

/** A kind needs only the text `activity.KIND[.STATE]`, with the keys of its data as placeholders. */
export function activityText(event: ConversationEvent): string | undefined {
  const { activity } = event;
  const status = getEmailStatus(event);
  const find = (end = "") => t.optional(`activity.${activity?.kind}${end}`, activity?.data);
  const state = activity?.data?.state ?? activity?.data?.reason ?? activity?.data?.verification;
  if (!status) return activity && (find(`.${state}`) ?? find() ?? activity.text);
  const kind = t.optional(`emailKind.${status.content}`) ?? t("email");
  const email = status.cc ? `${kind} (${status.cc})` : kind;
  const text = t.optional(`emailState.${status.state}`, { email }) ?? email;
  const reason = t.optional(`emailProblem.${status.problem}`);
  return reason ? t("withReason", { text, reason }) : text;
}
