// Decides which invitation a visitor sees, and when. Pure.

import {
  type Decoded,
  decodeBool,
  decodeDouble,
  decodeString,
  listDecoder,
  mapDecoder,
  messageDecoder,
} from "@frontdesk/client/decode";
import type { InvitationHistory } from "./invitation-history";

/** An event that is this much overdue has lost its moment, for example in a hidden tab. */
const MAX_EVENT_LATENESS_MS = 30_000;

/** The control group's variant has no text. */
const decodeVariant = messageDecoder(
  { name: decodeString, weight: decodeDouble, text: mapDecoder(decodeString) },
  "name",
  "weight",
);
export type InvitationVariant = Decoded<typeof decodeVariant>;

const decodeInvitationRule = messageDecoder(
  {
    rule: decodeString,
    on: decodeString,
    after_ms: decodeDouble,
    every_ms: decodeDouble,
    page: listDecoder(decodeString),
    language: listDecoder(decodeString),
    event: listDecoder(decodeString),
    min_visits: decodeDouble,
    max_visits: decodeDouble,
    /** Whether the rule's opening hours held when the server wrote the document. */
    open: decodeBool,
    variants: listDecoder(decodeVariant),
  },
  "rule",
  "on",
  "variants",
);
export type InvitationRule = Decoded<typeof decodeInvitationRule>;
export const decodeInvitationRules = listDecoder(decodeInvitationRule);

/** The page at one moment. */
export interface PageView {
  nowMs: number;
  url: string;
  language: string;
  /** The time for which the page at this address has been visible. */
  visibleMs: number;
  /** False once the visitor has seen an invitation or the panel at this address. */
  allowsVisitRules: boolean;
  /** When the page last tracked each name. */
  eventTimesMs: ReadonlyMap<string, number>;
}

/** The first rule that is due. */
export function findDueRule(
  rules: readonly InvitationRule[],
  view: PageView,
  history: InvitationHistory,
): InvitationRule | undefined {
  if (history.isDismissed) return undefined;
  return rules.find((rule) => {
    const shownAtMs = history.showings.find((one) => one.rule === rule.rule)?.atMs;
    const mayRepeat =
      shownAtMs === undefined || view.nowMs - shownAtMs >= (rule.every_ms ?? Infinity);
    return mayRepeat && meetsConditions(rule, view, history.visits) && isTriggered(rule, view);
  });
}

function meetsConditions(rule: InvitationRule, view: PageView, visits: number): boolean {
  const { open = true, language = [], min_visits = 0, max_visits = Infinity } = rule;
  const isWanted = (tag: string) =>
    `${view.language}-`.toLowerCase().startsWith(`${tag.toLowerCase()}-`);
  return (
    open &&
    rule.variants.length > 0 &&
    visits >= min_visits &&
    visits <= max_visits &&
    (language.length === 0 || language.some(isWanted)) &&
    matchesPage(rule, view.url)
  );
}

function isTriggered({ on, event = [], after_ms = 0 }: InvitationRule, view: PageView): boolean {
  if (on === "visit") return view.allowsVisitRules && view.visibleMs >= after_ms;
  const isDue = (name: string) => {
    const latenessMs = view.nowMs - after_ms - (view.eventTimesMs.get(name) ?? Infinity);
    return latenessMs >= 0 && latenessMs <= MAX_EVENT_LATENESS_MS;
  };
  return on === "event" && event.some(isDue);
}

/** A pattern may name the whole address, or leave out its fragment or its query. */
export function matchesPage({ page = [] }: Pick<InvitationRule, "page">, url: string): boolean {
  const forms = [url, url.replace(/#.*/, ""), url.replace(/[?#].*/, "")];
  const matches = (pattern: string) => forms.some((form) => matchesPattern(pattern, form));
  return page.length === 0 || page.some(matches);
}

/** `*` stands for any text. A regular expression could take exponential time here. */
export function matchesPattern(pattern: string, text: string): boolean {
  const [prefix = "", ...parts] = pattern.split("*");
  const suffix = parts.pop();
  if (suffix === undefined) return pattern === text;
  let position = prefix.length;
  for (const part of parts) {
    const index = text.indexOf(part, position);
    if (index < 0) return false;
    position = index + part.length;
  }
  return text.startsWith(prefix) && text.slice(position).endsWith(suffix);
}

/** A visitor keeps the variant of an earlier showing. Otherwise `chance`, from 0 to 1, decides. */
export function chooseVariant(
  { rule, variants }: InvitationRule,
  history: InvitationHistory,
  chance: number,
): InvitationVariant | undefined {
  const earlierName = history.showings.find((one) => one.rule === rule)?.variant;
  let rest = chance * variants.reduce((sum, { weight }) => sum + weight, 0);
  return (
    variants.find(({ name }) => name === earlierName) ??
    variants.find(({ weight }) => {
      rest -= weight;
      return rest < 0;
    })
  );
}
