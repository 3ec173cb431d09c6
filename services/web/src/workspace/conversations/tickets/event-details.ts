// Describes the events about emails, calls, links and addresses, and the activities. Pure.

import type { CustomerAddress, DeliveryAttempted, VoiceCallChanged } from "@frontdesk/client/api";
import type { Activity, ConversationEvent } from "@frontdesk/client/staff";
import { getEmailStatus } from "./email-status";
import { t } from "./texts";

/** Undefined for other events. */
export function eventDetailText(event: ConversationEvent): string | undefined {
  const emailStatus = getEmailStatus(event);
  if (emailStatus) return emailStatusText(emailStatus);
  if (event.activity) return activityText(event.activity);
  if (event.voiceCallChanged) return voiceCallText(event.voiceCallChanged);
  if (event.imported) return t("imported");
  if (event.ratedPrivately) {
    const { kind, score = 0 } = event.ratedPrivately;
    return t(kind === "QUESTION_KIND_SCORE" ? "privateScore" : "privateRating", { score });
  }
  return linkEventText(event) ?? addressEventText(event);
}

export function blindCopiesText(addresses: readonly string[]): string {
  return t("blindCopies", { addresses: addresses.join(" ") });
}

/** A kind needs only the text `activity.KIND[.STATE]`, with the keys of its data as placeholders. */
function activityText({ kind, data, text }: Activity): string | undefined {
  const find = (end = "") => t.optional(`activity.${kind}${end}`, data);
  return find(`.${data?.state ?? data?.reason}`) ?? find() ?? text;
}

function voiceCallText({ isAccepted, endReason }: VoiceCallChanged): string {
  if (endReason) return t.optional(`callEnded.${endReason}`) ?? t("callEnded.hung_up");
  return t(isAccepted ? "callStarted" : "callOffered");
}

function emailStatusText({ content, copyTo, state, problem }: DeliveryAttempted): string {
  const kind = t.optional(`emailKind.${content}`) ?? t("email");
  const email = copyTo ? `${kind} (${copyTo})` : kind;
  const text = t.optional(`emailState.${state}`, { email }) ?? email;
  const reason = t.optional(`emailProblem.${problem}`);
  return reason ? t("withReason", { text, reason }) : text;
}

function linkEventText(event: ConversationEvent): string | undefined {
  if (event.linked) {
    const { kind, reference = "" } = event.linked;
    return t.optional(`linked.${kind}`, { reference });
  }
  if (event.forwardAnswered) return t("forwardAnswered");
  if (event.answeredElsewhere) return t("answeredElsewhere");
  return event.answerLost && t("answerLost");
}

function addressEventText(event: ConversationEvent): string | undefined {
  const { transcriptRequested, messengerAddressChanged } = event;
  if (transcriptRequested)
    return t("transcriptRequested", { email: transcriptRequested.email ?? "" });
  if (event.verificationChanged) return verificationText(event.verificationChanged.address);
  if (messengerAddressChanged) {
    const { openingChannel, address = "" } = messengerAddressChanged;
    return t(openingChannel ? "messengerRecipient" : "messengerAddressChanged", { address });
  }
  return event.joinCodeUsed && t("joinCodeUsed");
}

function verificationText({ address = "", verified, verification }: CustomerAddress = {}): string {
  if (verification === "VERIFICATION_STAFF") return t("verifiedByStaff", { address });
  return t(verified ? "addressVerified" : "noLongerVerified", { address });
}
