// Chooses the one time that a row shows: the one on which the agent must act first.

import { type ConversationState, parseTimestampMs } from "@frontdesk/client/staff";
import { AlarmClockIcon, HourglassIcon, LockIcon, TimerIcon } from "lucide-preact";
import { formatElapsedTime, shortWaitText } from "../../language/durations";
import {
  formatMoment,
  getDueTone,
  remainingTimeText,
  shortSnoozedText,
  snoozedText,
  targetName,
} from "../tickets/ticket-texts";
import { t } from "./texts";

const WINDOW_WARNING_MS = 2 * 3_600_000;

interface RowClock {
  text: string;
  meaning: string;
  Icon?: typeof TimerIcon;
  tone?: "warning" | "bad";
}

export function chooseRowClock(row: ConversationState, now: number): RowClock {
  const { snoozed, waitingSince, dueTimes: [due] = [] } = row;
  const tone = due && getDueTone(due, now);
  const windowClock = describeReplyWindow(row, now);
  if (windowClock && (windowClock.tone === "warning" || !(due ?? snoozed))) return windowClock;
  if (snoozed && !tone)
    return {
      text: shortSnoozedText(snoozed, now),
      meaning: snoozedText(snoozed, now),
      Icon: AlarmClockIcon,
    };
  if (due)
    return {
      text: remainingTimeText(due, now),
      meaning: targetName(due.target),
      Icon: TimerIcon,
      tone,
    };
  const sinceMs = parseTimestampMs(waitingSince ?? row.lastEventAt, now);
  if (waitingSince)
    return {
      text: shortWaitText(now - sinceMs),
      meaning: t("waitingForAnswer"),
      Icon: HourglassIcon,
    };
  return { text: formatElapsedTime(now - sinceMs), meaning: formatMoment(sinceMs, now) };
}

/** The window matters only while the customer waits. */
function describeReplyWindow(row: ConversationState, now: number): RowClock | undefined {
  if (!row.replyWindowClosesAt || !(row.waitingSince || row.snoozed?.until)) return undefined;
  const leftMs = Date.parse(row.replyWindowClosesAt) - now;
  const meaning = t("replyWindow");
  if (leftMs <= 0) return { text: t("windowClosed"), meaning, Icon: LockIcon, tone: "bad" };
  const tone = leftMs <= WINDOW_WARNING_MS ? "warning" : undefined;
  return { text: t("windowLeft", { time: shortWaitText(leftMs) }), meaning, Icon: TimerIcon, tone };
}
