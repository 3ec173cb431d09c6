// Labels on messages that came by email or went out by email.

import type { MessageOrigin } from "@frontdesk/client";
import { MailIcon, TriangleAlertIcon } from "lucide-preact";
import type { AnswerEmail } from "./email-status";
import { t } from "./texts";

/** An ordinary sender gets no label, so that people notice a real warning. */
export function OriginWarnings({ origin }: { origin: MessageOrigin }) {
  const omissions = (origin.omissions ?? []).flatMap((one) => t.optional(`omission.${one}`) ?? []);
  const isSuspect = origin.mayBeRobot && !origin.isFromMachine && !origin.oldEmailDate;
  const hints = new Set(isSuspect ? [t("mayBeRobot"), ...omissions] : omissions);
  const isForged = origin.senderCheck === "SENDER_CHECK_FAILED";
  if (!isForged && hints.size === 0) return null;
  return (
    <ul class="email-warnings">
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
