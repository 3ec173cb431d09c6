// The sections `rules` and `questions` of the site's document, and what each trigger allows. The
// forms change single members, so everything that they do not know stays as it is. Pure.

import type {
  DocumentAction,
  DocumentChoice,
  DocumentEmailTemplate,
  DocumentLocalizedText,
  DocumentQuestion,
  DocumentQueue,
  DocumentRule,
  SiteDocument,
} from "../../document/site-document";

export type LocalizedText = DocumentLocalizedText;
export type RuleAction = DocumentAction;
export type Rule = DocumentRule;
export type Choice = DocumentChoice;
export type Question = DocumentQuestion;
export type EmailTemplate = DocumentEmailTemplate;

export type RuleSections = Required<Pick<SiteDocument, "rules" | "questions">>;

/** Everything that a rule can refer to. */
export type RuleContext = SiteDocument &
  RuleSections &
  Required<Pick<SiteDocument, "queues" | "calendars">>;

export const ACTION_KINDS = [
  "message",
  "ask",
  "tag",
  "priority",
  "queue",
  "notify",
  "email",
  "transcript",
  "webhook",
  "snooze",
  "resolve",
  "discard",
] as const;

export type ActionKind = (typeof ACTION_KINDS)[number];

export const ANSWER_ACTIONS = ACTION_KINDS.filter((kind) => kind !== "notify");
const AFTER_END_ACTIONS = ["message", "ask", "tag", "email", "transcript", "webhook"] as const;
const ACTIONS_WITHOUT_SNOOZE = ACTION_KINDS.filter((kind) => kind !== "snooze");

export const TARGETS = ["answer", "reply", "resolve"] as const;

export const QUESTION_KINDS = [
  "choice",
  "stars",
  "score",
  "email",
  "phone",
  "text",
  "code",
] as const;

export const PAGE_CONDITIONS = ["page", "language", "during", "outside"] as const;
const CHAT_CONDITIONS = [
  ...PAGE_CONDITIONS,
  "queue",
  "tag",
  "served",
  "channel",
  "company",
  "attributes",
] as const;
const OWN_CONDITIONS = [
  "text",
  "question",
  "answer",
  "score",
  "rating",
  "by",
  "visits",
  "event",
  "rated",
  "agreed",
  "chats",
  "target",
] as const;

export type ConditionName = (typeof CHAT_CONDITIONS | typeof OWN_CONDITIONS)[number];

interface TriggerAbilities {
  conditions: readonly ConditionName[];
  actions: readonly ActionKind[];
  /** Absent if the trigger has no delay. */
  delay?: "optional" | "required";
}

const LATER_CONDITIONS = [...CHAT_CONDITIONS, "agreed"] as const;

export const CHAT_TRIGGERS = {
  started: { conditions: ["text", ...CHAT_CONDITIONS], actions: ACTION_KINDS },
  message: {
    conditions: ["text", ...LATER_CONDITIONS],
    actions: ACTIONS_WITHOUT_SNOOZE.filter((kind) => kind !== "resolve"),
  },
  answered: {
    conditions: ["question", "answer", "score", ...LATER_CONDITIONS],
    actions: ACTION_KINDS,
  },
  late: {
    conditions: LATER_CONDITIONS,
    actions: ACTION_KINDS.filter((kind) => kind !== "resolve"),
    delay: "optional",
  },
  unanswered: {
    conditions: LATER_CONDITIONS,
    actions: [...AFTER_END_ACTIONS, "notify", "priority", "discard"],
    delay: "required",
  },
  due: { conditions: ["target", ...LATER_CONDITIONS], actions: ACTIONS_WITHOUT_SNOOZE },
  resolved: {
    conditions: ["by", "rated", "rating", "chats", ...LATER_CONDITIONS],
    actions: AFTER_END_ACTIONS,
    delay: "optional",
  },
  rated: { conditions: ["rating", ...LATER_CONDITIONS], actions: AFTER_END_ACTIONS },
  hand: { conditions: [], actions: ACTION_KINDS },
} satisfies Record<string, TriggerAbilities>;

export type ChatTrigger = keyof typeof CHAT_TRIGGERS;

export function isChatTrigger(trigger: string): trigger is ChatTrigger {
  return Object.hasOwn(CHAT_TRIGGERS, trigger);
}

export function isConditionName(name: string): name is ConditionName {
  return [...CHAT_CONDITIONS, ...OWN_CONDITIONS].includes(name as ConditionName);
}

export function isActionKind(kind: string): kind is ActionKind {
  return ACTION_KINDS.includes(kind as ActionKind);
}

export function abilitiesOf(trigger: string): TriggerAbilities {
  return isChatTrigger(trigger) ? CHAT_TRIGGERS[trigger] : { conditions: [], actions: [] };
}

export function splitAction(action: RuleAction): [kind: string, value?: unknown] {
  return typeof action === "string" ? [action] : (Object.entries(action)[0] ?? [""]);
}

export function findActionValue<Value>(actions: RuleAction[] | undefined, kind: string) {
  return actions?.map(splitAction).find(([other]) => other === kind)?.[1] as Value | undefined;
}

/** The value of the action `priority` is a name or a duration. */
export function isPriorityName(value: unknown): boolean {
  return /^[a-z]/.test(String(value ?? ""));
}

export function hasTarget(queue: DocumentQueue): boolean {
  return TARGETS.some((target) => queue[`${target}_within`] !== undefined);
}

export type RulePage = "greetings" | "replies" | "rules";

/** The page that lists the rule. */
export function pageOfRule({ on, do: actions = [] }: Rule): RulePage {
  if (on === "visit" || on === "event") return "greetings";
  // An import stores a long canned reply as several messages.
  const isMessage = (action: (typeof actions)[number]) =>
    findActionValue([action], "message") !== undefined;
  return on === "hand" && actions.length > 0 && actions.every(isMessage) ? "replies" : "rules";
}

/** Ratings and scores have their own page, because owners look for them under CSAT. */
export function pageOfQuestion({ kind }: Question): "csat" | "questions" {
  return kind === "stars" || kind === "score" ? "csat" : "questions";
}

/** Drops the delay and the conditions that the new trigger does not have. Keeps typed actions. */
export function withTrigger(rule: Rule, on: Rule["on"]): Rule {
  const { conditions, delay } = abilitiesOf(on);
  const { after, when = {}, ...rest } = rule;
  const kept = Object.entries(when).filter(
    ([name]) => !isConditionName(name) || conditions.includes(name),
  );
  // The time after the end has nothing to do with a waiting time.
  const keptAfter = (on === "resolved") === (rule.on === "resolved") ? after : undefined;
  const newAfter = delay && (keptAfter ?? (delay === "required" ? "2m" : undefined));
  return {
    ...rest,
    on,
    ...(newAfter && { after: newAfter }),
    ...(kept.length > 0 && { when: Object.fromEntries(kept) }),
  };
}

/** Keeps name and text. Choices belong to the kind `choice`, and actions to the other kinds. */
export function withQuestionKind(question: Question, kind: Question["kind"]): Question {
  const { choices, do: actions, ...rest } = question;
  if (kind === "choice") return { ...rest, kind, choices: choices ?? [{ name: "choice" }] };
  return { ...rest, kind, ...(actions && { do: actions }) };
}

export interface NumberRange {
  min?: number | undefined;
  max?: number | undefined;
}

/** Reads `2..`, `..3`, `2..4` and `5`. */
export function parseRange(range: unknown): NumberRange {
  const [min = "", max = min] = String(range ?? "").split("..");
  return { min: min ? Number(min) : undefined, max: max ? Number(max) : undefined };
}

export function formatRange({ min, max }: NumberRange): string | undefined {
  if (min === max) return min === undefined ? undefined : String(min);
  return `${min ?? ""}..${max ?? ""}`;
}

/** People type a part of an address. The server expects a pattern for the whole address. */
export function toPagePattern(text: string): string {
  return text.includes("*") ? text : `*${text}*`;
}

/** The wanted name, or the same with the lowest number that makes it unique. */
export function uniqueName(wanted: string, items: readonly { name: string }[], separator = " ") {
  let name = wanted;
  for (let number = 2; items.some((item) => item.name === name); number++)
    name = `${wanted}${separator}${number}`;
  return name;
}

/** The text in this language, otherwise in English, otherwise in any. */
export function pickText(text: LocalizedText | undefined, language: string): string {
  return text?.[language] ?? text?.en ?? Object.values(text ?? {})[0] ?? "";
}

/** The rules and questions that ask a question, or that wait for its answer. */
export function findQuestionUsers(name: string, { rules, questions }: RuleSections): RuleSections {
  const asks = (owner: { do?: RuleAction[] | undefined }) =>
    owner.do?.map(splitAction).some(([kind, value]) => kind === "ask" && value === name);
  const waits = ({ when }: Rule) => [when?.question, when?.agreed].flat().includes(name);
  return {
    rules: rules.filter((rule) => asks(rule) || waits(rule)),
    questions: questions.filter(
      (question) => question.name !== name && (asks(question) || question.choices?.some(asks)),
    ),
  };
}

/**
 * A rule that asks a question after a chat. Only one question can be open, so a further
 * survey waits for the answer to the last one.
 */
export function createSurveyRule(question: string, rules: readonly Rule[]): Omit<Rule, "name"> {
  const chain: string[] = [];
  const follows = ({ on, after, when }: Rule) =>
    chain.length === 0
      ? on === "resolved" && !after
      : on === "answered" && [when?.question].flat().includes(chain.at(-1));
  const findNext = () =>
    rules
      .filter((rule) => !rule.disabled && follows(rule))
      .map((rule) => findActionValue<string>(rule.do, "ask"))
      .find((asked) => asked !== undefined && asked !== question && !chain.includes(asked));
  for (let next = findNext(); next; next = findNext()) chain.push(next);
  const ask = [{ ask: question }];
  if (chain.length > 0) return { on: "answered", when: { question: chain.slice(-1) }, do: ask };
  return { on: "resolved", when: { served: true }, do: ask };
}

/** Appends a template. Its rules get free names, and use the site's questions of the same name. */
export function withTemplate(site: RuleSections, template: RuleSections): RuleSections {
  const rules = [...site.rules];
  for (const rule of template.rules) rules.push({ ...rule, name: uniqueName(rule.name, rules) });
  const isNew = ({ name }: Question) => site.questions.every((other) => other.name !== name);
  return { rules, questions: [...site.questions, ...template.questions.filter(isNew)] };
}

/** Exchanges a rule with its neighbour on the same page. */
export function withRuleMoved(rules: readonly Rule[], rule: Rule, step: -1 | 1): Rule[] {
  const listed = rules.filter((other) => pageOfRule(other) === pageOfRule(rule));
  const neighbour = listed[listed.indexOf(rule) + step] ?? rule;
  return rules.map((other) => (other === rule ? neighbour : other === neighbour ? rule : other));
}
