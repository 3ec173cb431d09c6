// Chooses the one time that a row shows: the one on which the agent must act first.

import { type ConversationState, parseTimestampMs } from "@frontdesk/client/staff";
import { AlarmClockIcon, HourglassIcon, TimerIcon } from "lucide-preact";
import { formatElapsedTime, shortWaitText } from "../durations";
import {
  formatMoment,
  getDueTone,
  remainingTimeText,
  shortSnoozedText,
  snoozedText,
  targetName,
} from "../tickets/ticket-texts";
import { t } from "./texts";

interface RowClock {
  text: string;
  meaning: string;
  Icon?: typeof TimerIcon;
  tone?: "warning" | "bad";
}

export function chooseRowClock(row: ConversationState, now: number): RowClock {
  const { snoozed, waitingSince, dueTimes: [due] = [] } = row;
  const tone = due && getDueTone(due, now);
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
