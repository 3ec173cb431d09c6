// Labels on messages that came by email or went out by email.

import type { MessageOrigin } from "@frontdesk/client";
import { MailIcon, TriangleAlertIcon } from "lucide-preact";
import { MarkedAddress } from "../addresses/verification-mark";
import type { AnswerEmail } from "./email-status";
import { t } from "./texts";

/** Repeats the subject only if it differs from the conversation's. */
export function IncomingEmailHeading({
  origin,
  shownSubject,
}: {
  origin: MessageOrigin;
  shownSubject: string;
}) {
  const own = origin.email?.subject;
  const isNew = own !== shownSubject && own !== `Re: ${shownSubject}`;
  const subject = [origin.email?.colleague, isNew && own].filter(Boolean).join(" · ");
  return (
    <span class="message-kind-label email-heading" title={origin.sender}>
      <MailIcon />
      {subject && <span class="visually-hidden">{t("byEmail")}: </span>}
      <span dir="auto">{subject || t("byEmail")}</span>
    </span>
  );
}

export function OriginWarnings({ origin }: { origin: MessageOrigin }) {
  const omissions = (origin.omissions ?? []).flatMap((one) => t.optional(`omission.${one}`) ?? []);
  const isSuspect = origin.mayBeRobot && !origin.isFromMachine && !origin.oldEmailDate;
  const hints = new Set(isSuspect ? [t("mayBeRobot"), ...omissions] : omissions);
  // The header shows the account in a messenger, where each line has the same sender.
  if (origin.channel !== "email" && origin.verification === "VERIFICATION_CHANNEL" && !hints.size)
    return null;
  const isForged = origin.senderCheck === "SENDER_CHECK_FAILED";
  return (
    <ul class="email-warnings">
      <li>
        <MarkedAddress address={origin.sender} verification={origin.verification} showsWords />
      </li>
      {isForged && (
        <li data-forged="true">
          <TriangleAlertIcon /> {t("sender.SENDER_CHECK_FAILED", { address: origin.sender ?? "" })}
        </li>
      )}
      {[...hints].map((text) => (
        <li key={text}>{text}</li>
      ))}
    </ul>
  );
}

export function OutgoingEmailLabel({ outcome, copies }: AnswerEmail) {
  if (!outcome) return null;
  return (
    <span class="email-outcome" data-outcome={outcome}>
      <MailIcon /> {t(`outcome.${outcome}`)}
      {copies.length > 0 && ` · ${t("sentWithCopy", { addresses: copies.join(", ") })}`}
    </span>
  );
}
