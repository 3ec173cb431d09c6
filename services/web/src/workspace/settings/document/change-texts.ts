// Names places and values of the document in plain words.

import { PAGE_LANGUAGE } from "../../page-language";
import { describeDuration, parseDuration } from "../kit/durations";
import { languageName, VISITOR_LANGUAGES } from "../kit/languages";
import { calendarTitle } from "../queues/calendar-title";
import { describeDate, isDate, isWeekday, weekdayName } from "../queues/opening-hours";
import { t as ruleText } from "../rules/texts";
import { t } from "../texts";
import { itemName, type NamedPath, type NamedStep, namedItems } from "./document-changes";
import { type DocumentPath, getAtPath, isJsonObject } from "./document-path";
import { queueTitle, type SiteDocument } from "./site-document";

const IMAGE_MEMBERS: readonly unknown[] = ["logo", "team_picture"];
const QUEUE_MEMBERS: readonly unknown[] = ["queue", "queues", "default_queue"];
const CALENDAR_MEMBERS: readonly unknown[] = ["hours", "during", "outside"];
/** The members whose values are words of the document's format. */
const WORD_MEMBERS = /^(when_.*|position|theme|role|acceptance|agent_selection)$/;

function describeMember(name: string): string {
  if (isWeekday(name)) return weekdayName(name, PAGE_LANGUAGE);
  if (isDate(name)) return describeDate(name, PAGE_LANGUAGE);
  if (VISITOR_LANGUAGES.includes(name)) return languageName(name);
  return t.optional(`field.${name}`) ?? name.replaceAll("_", " ");
}

function describeQueue(name: string, document: SiteDocument): string {
  return queueTitle(document.queues?.find((queue) => queue.name === name) ?? { name });
}

function describeTitledItem(list: unknown, name: string): string {
  const title = getAtPath(namedItems(list)?.get(name), ["title"]);
  return typeof title === "string" ? title : name;
}

/** Such as "Queues › Sales › Longest wait". The document supplies the titles. */
export function describePlace(path: NamedPath, document: SiteDocument): string {
  const describeStep = (step: NamedStep) => {
    if (step === "kind" && path[0] === "fields") return t("fieldKind");
    if (typeof step === "string") return describeMember(step);
    if ("order" in step) return t("order");
    if (path[0] === "queues") return describeQueue(step.item, document);
    if (path[0] === "fields" || path[0] === "priorities")
      return describeTitledItem(document[path[0]], step.item);
    if (path[0] === "calendars") return calendarTitle(step.item);
    return document.agents?.find(({ email }) => email === step.item)?.name ?? step.item;
  };
  return path.map(describeStep).join(" › ");
}

/** Replaces positions in lists by the names of their items. */
export function toNamedPath(path: DocumentPath, document: SiteDocument): NamedPath {
  return path.map((step, index) => {
    if (typeof step === "string") return step;
    return { item: itemName(getAtPath(document, path.slice(0, index + 1))) ?? `${step + 1}` };
  });
}

export function isImagePlace(path: NamedPath): boolean {
  return path[0] === "widget" && IMAGE_MEMBERS.includes(path.at(-1));
}

/** `member` is the name under which the value stands. */
export function describeValue(
  value: unknown,
  member: NamedStep | undefined,
  document: SiteDocument,
): string {
  if (value === undefined) return t("notSet");
  if (typeof value === "boolean") return value ? t("yes") : t("no");
  if (Array.isArray(value)) {
    if (value.length > 0)
      return value.map((item) => describeValue(item, member, document)).join(", ");
    return typeof member === "string" && isDate(member) ? t("closed") : t("none");
  }
  if (isJsonObject(value)) {
    // A text in one language, or a greeting with one variant, needs no label.
    const [only = "", ...others] = Object.keys(value);
    if (others.length === 0 && VISITOR_LANGUAGES.includes(only)) return `“${value[only]}”`;
    if (others.length === 0 && member === "invite")
      return describeValue(value[only], only, document);
    const describeEntry = ([name, child]: [string, unknown]) =>
      `${describeMember(name)}: ${describeValue(child, name, document)}`;
    return Object.entries(value).map(describeEntry).join(" · ");
  }
  const text = String(value);
  if (CALENDAR_MEMBERS.includes(member)) return calendarTitle(text);
  if (member === "on")
    return ruleText.optional(`trigger.${text}`) ?? t.optional(`value.${text}`) ?? text;
  if (member === "kind")
    return t.optional(`fieldKind.${text}`) ?? ruleText.optional(`kind.${text}`) ?? text;
  if (QUEUE_MEMBERS.includes(member)) return describeQueue(text, document);
  if (typeof member === "string" && WORD_MEMBERS.test(member))
    return t.optional(`value.${text}`) ?? text;
  const seconds = parseDuration(text);
  return seconds === undefined ? text : describeDuration(seconds, PAGE_LANGUAGE);
}
