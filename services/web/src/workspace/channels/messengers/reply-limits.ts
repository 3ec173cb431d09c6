// Puts a messenger's limits for the next reply into words. Pure.

import type { ReplyWindow } from "@frontdesk/client/api";
import { SegmentedMessage } from "sms-segments-calculator";
import { formatWaitingTime, shortWaitText } from "../../language/durations";
import { t } from "./texts";

const HOUR_MS = 3_600_000;

export function describeWindow(limits: ReplyWindow, now: number) {
  if (limits.isOptedOut) return { text: t("problem.opted_out"), warns: true };

  const { closesAt = "", messagesLeft: count } = limits;
  const leftMs = Date.parse(closesAt) - now;
  if (leftMs <= 0 || count === 0) {
    const reason = t(leftMs <= 0 ? "problem.window_closed" : "problem.allowance_used");
    return { text: t("replyWaits", { reason }), warns: true };
  }
  const formatTime = leftMs < HOUR_MS ? shortWaitText : formatWaitingTime;
  const facts = [
    count && t("messagesLeft", { count }),
    closesAt && t("timeLeft", { time: formatTime(leftMs) }),
  ];
  return { text: facts.filter(Boolean).join(" · "), warns: leftMs < HOUR_MS / 4 || count === 1 };
}

/** Empty while the length does not matter. The server sends the text without its Markdown. */
export function describeLength(limits: ReplyWindow, markdown: string): string {
  const text = markdown
    .trim()
    .replace(/\]\(/g, " (")
    .replace(/\\(.)|[*`[]/gs, "$1");
  const length = limits.countsBytes ? new Blob([text]).size : text.length;
  if (!limits.countsSmsSegments || !text) {
    const count = Math.ceil(length / (limits.maxTextLength ?? length));
    return count > 1 ? t("parts", { count }) : "";
  }
  const sms = new SegmentedMessage(text);
  const [count, [character]] = [sms.segmentsCount, sms.getNonGsmCharacters()];
  return count > 1 && character
    ? t("shortSegments", { count, character })
    : t("segments", { count });
}
