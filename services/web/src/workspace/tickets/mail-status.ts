// Finds out what became of the mails of a conversation, and describes activities. Pure.

import type { ConversationEvent } from "@frontdesk/client/staff";
import { t } from "./texts";

export type MailOutcome = "sent" | "delayed" | "failed";

/** A mail with the staff's messages from `firstSeq` to `seq`. */
export interface AnswerMail {
  firstSeq: number;
  seq: number;
  outcome: MailOutcome | undefined;
  cc: string | undefined;
}

const OUTCOMES = new Map<string | undefined, MailOutcome>([
  ["sent", "sent"],
  ["delayed", "delayed"],
  ["failed", "failed"],
  ["bounced", "failed"],
  ["refused", "failed"],
]);

/** Undefined for other events. */
export function getMailStatus({ activity }: ConversationEvent) {
  const isStatus = activity?.kind === "delivery" && activity.data?.channel === "email";
  return isStatus ? activity.data : undefined;
}

export function getMailOutcome(event: ConversationEvent): MailOutcome | undefined {
  const status = getMailStatus(event);
  // Few customers in a messenger have an address, so a rule that finds none is no failure.
  const isSkipped = status?.content === "rule" && status.problem === "no_address";
  return isSkipped ? undefined : OUTCOMES.get(status?.state);
}

/** Each in its latest state. The newest comes last. */
export function listAnswerMails(events: readonly ConversationEvent[]): AnswerMail[] {
  const mails = new Map<number, AnswerMail>();
  for (const event of events) {
    const status = getMailStatus(event);
    if (status?.content !== "answers") continue;
    const seq = Number(status.seq);
    // A bounce names only the last message of its mail.
    const firstSeq = mails.get(seq)?.firstSeq ?? Number(status.first_seq);
    mails.set(seq, {
      firstSeq,
      seq,
      outcome: getMailOutcome(event),
      cc: status.cc ?? mails.get(seq)?.cc,
    });
  }
  return [...mails.values()];
}

/** A delayed mail is replaced by a later one that also carries its messages. */
export function findMailOfMessage(mails: readonly AnswerMail[], messageSeq: number) {
  return mails.findLast(({ seq, firstSeq }) => firstSeq <= messageSeq && messageSeq <= seq);
}

/** A kind needs only the text `activity.KIND[.STATE]`, with the keys of its data as placeholders. */
export function activityText(event: ConversationEvent): string | undefined {
  const { activity } = event;
  const status = getMailStatus(event);
  const find = (end = "") => t.optional(`activity.${activity?.kind}${end}`, activity?.data);
  const state = activity?.data?.state ?? activity?.data?.reason;
  if (!status) return activity && (find(`.${state}`) ?? find() ?? activity.text);
  const mail = t.optional(`mailKind.${status.content}`) ?? t("mail");
  const text = t.optional(`mailState.${status.state}`, { mail }) ?? mail;
  const reason = t.optional(`mailProblem.${status.problem}`);
  return reason ? t("withReason", { text, reason }) : text;
}
