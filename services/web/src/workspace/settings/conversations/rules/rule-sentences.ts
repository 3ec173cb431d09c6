// Describes a rule in one sentence, for people who have never seen the document. Pure.

import { titleOf } from "../../../conversations/tickets/ticket-texts";
import { describeDuration, parseDuration } from "../../../language/document-durations";
import { languageName, PAGE_LANGUAGE, TEXTS_LANGUAGE } from "../../../language/page-language";
import type { DocumentRoute } from "../../document/site-document";
import { calendarTitle } from "../queues/calendar-title";
import {
  type ConditionName,
  isActionKind,
  isChatTrigger,
  isConditionName,
  isPriorityName,
  type LocalizedText,
  parseRange,
  pickText,
  type Rule,
  type RuleAction,
  type RuleContext,
  splitAction,
  TARGETS,
} from "./rule-document";
import { t } from "./texts";

const MAX_QUOTE_LENGTH = 60;

const allOf = new Intl.ListFormat(PAGE_LANGUAGE, { type: "conjunction" });
const anyOf = new Intl.ListFormat(PAGE_LANGUAGE, { type: "disjunction" });

export function textForStaff(text: unknown): string {
  return pickText(text as LocalizedText | undefined, TEXTS_LANGUAGE);
}

export function shorten(text: string): string {
  const characters = [...text];
  if (characters.length <= MAX_QUOTE_LENGTH) return text;
  const start = characters.slice(0, MAX_QUOTE_LENGTH).join("");
  return `${start.replace(/[\s,.]+\S{0,15}$/, "")}…`;
}

/** The sentence around a quotation brings its own full stop. */
const quote = (text: string) => t("quoted", { text: shorten(text).replace(/[.。]$/, "") });

const durationInWords = (duration: unknown) =>
  describeDuration(parseDuration(String(duration)) ?? 0, PAGE_LANGUAGE);

export function questionTitle(name: unknown, { questions }: RuleContext): string {
  return textForStaff(questions.find((other) => other.name === name)?.text) || String(name);
}

export function queueTitle(name: unknown, { queues }: RuleContext): string {
  return queues.find((other) => other.name === name)?.title ?? String(name);
}

export function emailTitle(name: unknown, { email }: RuleContext): string {
  const template = email?.templates?.[String(name)];
  return template?.title || textForStaff(template?.subject) || String(name);
}

export function webhookTitle(name: unknown, { webhooks }: RuleContext): string {
  return webhooks?.find((other) => other.name === name)?.title ?? String(name);
}

export function priorityTitle(name: unknown, { priorities }: RuleContext): string {
  return titleOf(priorities?.find((other) => other.name === name) ?? { name: String(name) });
}

export function targetTitle(name: string): string {
  const target = TARGETS.find((other) => other === name);
  return target ? t(`target.${target}`) : name;
}

export function choiceTitle(name: string, { questions }: RuleContext): string {
  if (name === "person") return t("talkToPerson");
  const choices = questions.flatMap((question) => question.choices ?? []);
  return textForStaff(choices.find((choice) => choice.name === name)?.label) || name;
}

function describeRange(range: unknown): string {
  const { min, max } = parseRange(range);
  if (min === undefined) return t("rangeAtMost", { max: max ?? 0 });
  if (max === undefined) return t("rangeAtLeast", { min });
  return min === max ? String(min) : t("rangeBetween", { min, max });
}

function describeCondition(name: ConditionName, value: unknown, site: RuleContext): string {
  const describeAny = (describe: (entry: string) => string) =>
    t(`if.${name}`, { value: anyOf.format([value].flat().map(String).map(describe)) });
  switch (name) {
    case "served":
      return value ? t("if.served") : t("ifNotServed");
    case "by":
      return value === "agent" ? t("if.by") : t("ifByVisitor");
    case "rated":
      return value ? t("if.rated") : t("ifNotRated");
    case "target":
      return describeAny((target) => quote(targetTitle(target)));
    case "chats":
    case "visits":
    case "rating":
    case "score":
      return t(`if.${name}`, { value: describeRange(value) });
    case "attributes": {
      const entries = Object.entries(value as Record<string, string[]>);
      const pairs = entries.map(([key, values]) => `${key} = ${anyOf.format(values)}`);
      return t("if.attributes", { value: allOf.format(pairs) });
    }
    case "page":
      return describeAny((pattern) => quote(pattern.replace(/^\*([^*]+)\*$/, "…$1…")));
    case "language":
      return describeAny(languageName);
    case "during":
    case "outside":
      return describeAny((calendar) => quote(calendarTitle(calendar, site)));
    case "queue":
      return describeAny((queue) => quote(queueTitle(queue, site)));
    case "agreed":
    case "question":
      return describeAny((question) => quote(questionTitle(question, site)));
    case "answer":
      return describeAny((choice) => quote(choiceTitle(choice, site)));
    default:
      return describeAny(quote);
  }
}

function describeAction(action: RuleAction, site: RuleContext): string {
  const [kind, value] = splitAction(action);
  if (kind === "invite") return t("do.invite");
  if (!isActionKind(kind)) return kind;
  if (kind === "snooze" && value === "reply") return t("doSnoozeUntilReply");
  if (kind === "priority" && isPriorityName(value))
    return t("doSetPriority", { value: quote(priorityTitle(value, site)) });
  const describeValue = {
    message: () => quote(textForStaff(value)),
    ask: () => quote(questionTitle(value, site)),
    tag: () => quote(String(value)),
    priority: () => durationInWords(value),
    queue: () => quote(queueTitle(value, site)),
    notify: () => "",
    email: () => quote(emailTitle(value, site)),
    transcript: () => "",
    webhook: () => quote(webhookTitle(value, site)),
    snooze: () => durationInWords(value),
    resolve: () => "",
    discard: () => "",
  };
  return t(`do.${kind}`, { value: describeValue[kind]() });
}

function describeTrigger({ on, after }: Rule): string {
  const time = durationInWords(after);
  if (on === "visit" || on === "event") return t(`on.${on}`, { time });
  if (on === "late" && after) return t("onLateAfter", { time });
  if (on === "resolved" && after) return t("onResolvedAfter", { time });
  return isChatTrigger(on) ? t(`on.${on}`, { time }) : on;
}

export function describeRule(rule: Rule, site: RuleContext): string {
  const trigger = describeTrigger(rule);
  const actions = allOf.format((rule.do ?? []).map((action) => describeAction(action, site)));
  const conditions = describeConditions(rule.when, site);
  return t(conditions ? "sentenceIf" : "sentence", {
    trigger,
    conditions,
    actions: actions || "…",
  });
}

export function describeRoute(route: DocumentRoute, site: RuleContext): string {
  const conditions = describeConditions(route.when, site);
  const queue = quote(queueTitle(route.queue, site));
  return t(conditions ? "routeIf" : "routeAlways", { conditions, queue });
}

function describeConditions(when: Rule["when"], site: RuleContext): string {
  const given = Object.entries(when ?? {}).filter(([, value]) => `${value}` !== "");
  const conditions = given.map(([name, value]) =>
    isConditionName(name) ? describeCondition(name, value, site) : name,
  );
  return allOf.format(conditions);
}
