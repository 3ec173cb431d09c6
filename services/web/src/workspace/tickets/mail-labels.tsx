// Labels on messages that came by mail or went out by mail, and the hint above the composer.

import type { MessageOrigin } from "@frontdesk/client";
import { AlertIcon } from "../../ui/icons";
import type { StaffChat } from "../store/staff-chat";
import type { StaffStore } from "../store/staff-store";
import { listAnswerMails, type MailOutcome } from "./mail-status";
import { t } from "./texts";
import { EnvelopeIcon } from "./ticket-icons";

export function IncomingMailHeading({ origin }: { origin: MessageOrigin }) {
  const subject = origin.data?.subject;
  return (
    <span class="message-kind-label mail-heading" title={origin.sender}>
      <EnvelopeIcon />
      {subject && <span class="visually-hidden">{t("byMail")}: </span>}
      <span dir="auto">{subject || t("byMail")}</span>
    </span>
  );
}

export function OriginWarnings({ origin }: { origin: MessageOrigin }) {
  const senderText = t.optional(`sender.${origin.senderCheck}`, { address: origin.sender ?? "" });
  const omitted = origin.data?.omissions?.split(" ") ?? [];
  const omissions = omitted.flatMap((one) => t.optional(`omission.${one}`) ?? []);
  const hints = new Set(origin.mayBeRobot ? [t("mayBeRobot"), ...omissions] : omissions);
  if (!senderText && hints.size === 0) return null;
  const isForged = origin.senderCheck === "SENDER_CHECK_FAILED";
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
  if (!wroteByMail && !hasLeft && !chat.ticket.snooze && !chat.isInInbox) return undefined;
  const values = { name: chat.visitorName, address };
  if (listAnswerMails(chat.events).at(-1)?.outcome === "failed") return t("lastMailFailed", values);
  if (wroteByMail) return t("replyGoesByMail", values);
  return t(hasLeft ? "leftReplyGoesByMail" : "unreadReplyGoesByMail", values);
}
