// Describes snoozing, priorities, due times and fields, and their events. Pure.

import type { SearchHit } from "@frontdesk/client/api";
import {
  type ConversationEvent,
  type DueTime,
  findPriority,
  parseTimestampMs,
  type SnoozedEvent,
  type Welcome,
} from "@frontdesk/client/staff";
import { formatTimeOfDay } from "../../../ui/format";
import { roundToShownUnit, shortWaitText } from "../../language/durations";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { t } from "./texts";

/** The site's priorities and fields. */
export type TicketSettings = Pick<Welcome, "priorities" | "fields">;

const DAY_MS = 86_400_000;
const DUE_SOON_MS = 15 * 60_000;
const TIME_OF_DAY = { hour: "2-digit", minute: "2-digit" } as const;
const createFormat = (options: Intl.DateTimeFormatOptions) =>
  new Intl.DateTimeFormat(PAGE_LANGUAGE, options).format;
const formatWeekdayAndTime = createFormat({ weekday: "short", ...TIME_OF_DAY });
const formatDateAndTime = createFormat({ day: "numeric", month: "short", ...TIME_OF_DAY });
const formatWithYear = createFormat({ dateStyle: "medium", timeStyle: "short" });
const formatDate = createFormat({ dateStyle: "medium", timeZone: "UTC" });

/** "Mon 09:00" within six days, otherwise "4 Jan, 09:00". Beyond half a year, it has the year too. */
export function formatMoment(timeMs: number, now: number): string {
  if (Math.abs(timeMs - now) > 183 * DAY_MS) return formatWithYear(timeMs);
  const isNear = Math.abs(timeMs - now) < 6 * DAY_MS;
  return (isNear ? formatWeekdayAndTime : formatDateAndTime)(timeMs);
}

/** A thread of emails has no lines for days, so a time before today names its day. */
export function formatLineTime(timeMs: number, now: number): string {
  const isToday = new Date(timeMs).toDateString() === new Date(now).toDateString();
  return isToday ? formatTimeOfDay(timeMs, PAGE_LANGUAGE) : formatMoment(timeMs, now);
}

export function titleOf({ title, name }: { title?: string; name: string }): string {
  return title || (t.optional(`usualTitle.${name}`) ?? name);
}

/** "Charged twice · Dear support team". */
export function hitTitle({ conversation, excerpt = [] }: SearchHit): string {
  return [conversation?.subject, excerpt.map(({ text }) => text).join("")]
    .filter(Boolean)
    .join(" · ");
}

/** The priority's name. Rules can add minutes that have no name, and these are shown. */
export function priorityText(settings: TicketSettings | undefined, minutes: number): string {
  const priority = findPriority(settings?.priorities, minutes);
  if (priority?.minutes === minutes) return titleOf(priority);
  if (minutes === 0) return t("normalPriority");
  const minutesText = signedMinutesText(minutes);
  return priority ? `${titleOf(priority)} (${minutesText})` : minutesText;
}

/** "Snoozed until Mon 09:00". */
export function snoozedText({ until, wakesOn }: SnoozedEvent, now: number): string {
  if (!until) return t("snoozedUntilReply");
  const time = formatMoment(parseTimestampMs(until, 0), now);
  return t(wakesOn === "WAKES_ON_REPLY" ? "snoozedUntilReplyOrTime" : "snoozedUntilTime", { time });
}

/** The same for a row of a list: "until Mon 09:00". */
export function shortSnoozedText({ until, wakesOn }: SnoozedEvent, now: number): string {
  if (!until || wakesOn === "WAKES_ON_REPLY") return t("awaitsCustomer");
  return formatMoment(parseTimestampMs(until, 0), now);
}

export function targetName(target: DueTime["target"]): string {
  return t.optional(`target.${target}`) ?? t("target");
}

export function getDueMs(dueTime: DueTime | undefined): number {
  return parseTimestampMs(dueTime?.at, Number.POSITIVE_INFINITY);
}

export function getDueTone(dueTime: DueTime, now: number): "bad" | "warning" | undefined {
  const remainingMs = getDueMs(dueTime) - now;
  if (remainingMs <= 0) return "bad";
  return remainingMs <= DUE_SOON_MS ? "warning" : undefined;
}

/** "in 12m" or "5m overdue". */
export function remainingTimeText(dueTime: DueTime, now: number): string {
  const remainingMs = parseTimestampMs(dueTime.at, now) - now;
  const time = shortWaitText(remainingMs > 0 ? roundToShownUnit(remainingMs) : -remainingMs);
  return t(remainingMs > 0 ? "dueIn" : "overdueBy", { time });
}

/** Undefined for events that are not about tickets. */
export function ticketNoticeText(
  event: ConversationEvent,
  settings: TicketSettings | undefined,
  now: number,
): string | undefined {
  const {
    snoozed,
    fieldsChanged,
    priorityChanged,
    targetMissed,
    subjectChanged,
    companyChanged,
    followingChanged,
    queued = event.movedToInbox,
  } = event;
  if (subjectChanged) return fieldChangeText(t("subject"), subjectChanged.subject ?? "", undefined);
  if (snoozed) return snoozedText(snoozed, now);
  if (targetMissed) return t("targetMissed", { target: targetName(targetMissed.target) });
  if (companyChanged)
    return fieldChangeText(t("company"), companyChanged.company?.name ?? "", undefined);
  if (followingChanged)
    return t(followingChanged.following ? "followed" : "unfollowed", {
      name: event.by?.name ?? "",
    });
  if (priorityChanged) {
    const priority = priorityText(settings, priorityChanged.extraPriorityMinutes ?? 0);
    return t("namedValue", { name: t("priority"), value: priority });
  }
  if (fieldsChanged) {
    const changes = Object.entries(fieldsChanged.values ?? {});
    const texts = changes.map(([name, value]) => fieldChangeText(name, value, settings));
    return texts.join(" · ") || t("fieldsChanged");
  }
  return queued && t.optional(`woken.${queued.reason}`);
}

function fieldChangeText(name: string, value: string, settings: TicketSettings | undefined) {
  const field = settings?.fields?.find((other) => other.name === name) ?? { name };
  if (value === "") return t("fieldCleared", { name: titleOf(field) });
  const dateMs = field.kind === "FIELD_KIND_DATE" ? Date.parse(value) : Number.NaN;
  const shownValue = Number.isNaN(dateMs) ? value : formatDate(dateMs);
  return t("namedValue", { name: titleOf(field), value: shownValue });
}

/** "+10 min" or "−5 min". */
export function signedMinutesText(minutes: number): string {
  return `${minutes < 0 ? "−" : "+"}${t("signedMinutes", { minutes: Math.abs(minutes) })}`;
}

/** "sends a message, adds a tag". */
export function ruleActionsText(actions: readonly string[] = []): string {
  return [...new Set(actions)].map((action) => t.optional(`action.${action}`) ?? action).join(", ");
}
