// Finds out what became of the mails of a conversation, and describes it. Pure.

import type { ConversationEvent } from "@frontdesk/client/staff";
import { t } from "./texts";

export type MailStatus = NonNullable<ConversationEvent["mailStatusChanged"]>;
export type MailOutcome = "sent" | "delayed" | "failed";

const OUTCOMES: Record<string, MailOutcome> = {
  MAIL_STATE_SENT: "sent",
  MAIL_STATE_DELAYED: "delayed",
  MAIL_STATE_FAILED: "failed",
  MAIL_STATE_BOUNCED: "failed",
  MAIL_STATE_REFUSED: "failed",
};

export function getMailOutcome(status: MailStatus | undefined): MailOutcome | undefined {
  const state = status?.state ?? "";
  return Object.hasOwn(OUTCOMES, state) ? OUTCOMES[state] : undefined;
}

/** The mails with the staff's answers, each in its latest state. The newest comes last. */
export function listAnswerMails(events: readonly ConversationEvent[]): MailStatus[] {
  const mails = new Map<number | undefined, MailStatus>();
  for (const { mailStatusChanged: status } of events) {
    if (status?.kind !== "MAIL_KIND_ANSWERS") continue;
    // A bounce names only the last message of its mail.
    const firstSeq = mails.get(status.seq)?.firstSeq ?? status.firstSeq;
    mails.set(status.seq, { ...status, firstSeq });
  }
  return [...mails.values()];
}

/** A delayed mail is replaced by a later one that also carries its messages. */
export function findMailOfMessage(mails: readonly MailStatus[], messageSeq: number) {
  return mails.findLast(
    ({ seq = 0, firstSeq = seq }) => firstSeq <= messageSeq && messageSeq <= seq,
  );
}

/** Undefined for events that are not about mails. */
export function mailNoticeText(event: ConversationEvent): string | undefined {
  if (event.transcriptRequested) {
    const address = event.transcriptRequested.email;
    return address ? t("transcriptRequestedFor", { address }) : t("transcriptRequested");
  }
  if (!event.mailStatusChanged) return undefined;
  const { kind, state, problem } = event.mailStatusChanged;
  const mail = t.optional(`mailKind.${kind}`) ?? t("mail");
  const text = t.optional(`mailState.${state}`, { mail }) ?? mail;
  const reason = t.optional(`mailProblem.${problem}`);
  return reason ? t("withReason", { text, reason }) : text;
}
