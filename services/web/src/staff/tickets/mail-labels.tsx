// Labels on messages that came by mail or went out by mail, and the hint above the composer.

import type { ConversationEvent } from "@frontdesk/client/staff";
import { AlertIcon } from "../../ui/icons";
import type { StaffChat } from "../staff-chat";
import type { StaffStore } from "../staff-store";
import { getMailOutcome, listAnswerMails, type MailOutcome } from "./mail-status";
import { t } from "./texts";
import { EnvelopeIcon } from "./ticket-icons";

type MailOrigin = NonNullable<NonNullable<ConversationEvent["message"]>["mail"]>;

export function IncomingMailHeading({ mail }: { mail: MailOrigin }) {
  return (
    <span class="message-kind-label mail-heading" title={mail.from}>
      <EnvelopeIcon />
      {mail.subject && <span class="visually-hidden">{t("byMail")}: </span>}
      <span dir="auto">{mail.subject || t("byMail")}</span>
    </span>
  );
}

export function IncomingMailWarnings({ mail }: { mail: MailOrigin }) {
  const senderText = t.optional(`sender.${mail.senderCheck}`, { address: mail.from ?? "" });
  const omissions = (mail.omissions ?? []).flatMap((one) => t.optional(`omission.${one}`) ?? []);
  const hints = new Set(mail.mayBeRobot ? [t("mayBeRobot"), ...omissions] : omissions);
  if (!senderText && hints.size === 0) return null;
  const isForged = mail.senderCheck === "SENDER_CHECK_FAILED";
  return (
    <ul class="mail-warnings">
      {senderText && (
        <li data-forged={isForged}>
          {isForged && <AlertIcon />} {senderText}
        </li>
      )}
      {[...hints].map((text) => (
        <li key={text}>{text}</li>
      ))}
    </ul>
  );
}

export function OutgoingMailLabel({ outcome }: { outcome: MailOutcome }) {
  return (
    <span class="mail-outcome" data-outcome={outcome}>
      <EnvelopeIcon /> {t(`outcome.${outcome}`)}
    </span>
  );
}

/** How a reply reaches the visitor by mail. Undefined if it does not, or if the visitor is here. */
export function replyByMailText(store: StaffStore, chat: StaffChat): string | undefined {
  const address = chat.ticket.mailAddress;
  if (!address || !store.welcome?.sendsMail) return undefined;
  const { wroteByMail } = chat;
  const hasLeft = chat.hasVisitorLeft(store.serverTimeMs());
  if (!wroteByMail && !hasLeft && !chat.ticket.parking) return undefined;
  const values = { name: chat.visitorName, address };
  if (getMailOutcome(listAnswerMails(chat.events).at(-1)) === "failed")
    return t("lastMailFailed", values);
  if (wroteByMail) return t("replyGoesByMail", values);
  return t(hasLeft ? "leftReplyGoesByMail" : "unreadReplyGoesByMail", values);
}
