// Rules and questions that most shops want. Pure.

import { TEXTS_LANGUAGE } from "../../../language/page-language";
import { type DocumentPath, isJsonObject } from "../../document/document-path";
import type { SiteDocument } from "../../document/site-document";
import { siteLanguages } from "../../kit/languages";
import fiveQuestions from "./five-questions.json";
import {
  createSurveyRule,
  type EmailTemplate,
  hasTarget,
  type Question,
  type Rule,
  type RuleContext,
  type RuleSections,
  withTemplate,
} from "./rule-document";
import SAMPLES from "./sample-texts.json";
import { t } from "./texts";

export interface RuleTemplate extends RuleSections {
  title: string;
  description: string;
  /** Settings that the rules need. One that the site has already stays as it is. */
  defaults?: [DocumentPath, unknown][];
}

/** Reduces each sample text within the value to the site's languages, or else to the page's. */
export function inSiteLanguages<Value>(value: Value, site: SiteDocument): Value {
  const reduce = (_name: string, text: unknown) => {
    if (!isJsonObject(text) || typeof text[TEXTS_LANGUAGE] !== "string") return text;
    const languages = siteLanguages(site).filter((language) => language in text);
    const kept = languages.length > 0 ? languages : [TEXTS_LANGUAGE];
    return Object.fromEntries(kept.map((language) => [language, text[language]]));
  };
  return JSON.parse(JSON.stringify(value, reduce));
}

/** For a sample that people overwrite at once. Its translations would stay behind. */
export function inOneLanguage<Value>(value: Value, site: SiteDocument): Value {
  const languages = siteLanguages(site);
  if (languages.includes(TEXTS_LANGUAGE)) return inSiteLanguages(value, {});
  return inSiteLanguages(value, { languages: languages.slice(0, 1) });
}

type EmailName = "rateTomorrow" | "followUp" | "discount";
type TemplateName =
  | EmailName
  | "late"
  | "received"
  | "unanswered"
  | "stars"
  | "score"
  | "badRating"
  | "escalate"
  | "five";

export const createEmailTemplate = (name: EmailName | "newEmail"): EmailTemplate => ({
  subject: SAMPLES[`subject.${name}`],
  text: SAMPLES[`email.${name}`],
});

function createTemplate(name: TemplateName, rule: Omit<Rule, "name">, questions: Question[] = []) {
  const title = t(`template.${name}`);
  const description = t(`templateHelp.${name}`);
  return { title, description, rules: [{ ...rule, name: title }], questions };
}

function createSurveyTemplate(kind: "stars" | "score", name: string, site: RuleSections) {
  const rule = createSurveyRule(name, site.rules);
  return createTemplate(kind, rule, [{ name, kind, text: SAMPLES[kind] }]);
}

/** A rule that sends an email of its own some time after the chat. */
function createFollowUpTemplate(
  name: EmailName,
  email: string,
  rule: Omit<Rule, "name" | "on">,
  questions: Question[] = [],
): RuleTemplate {
  const actions = [...(rule.do ?? []), { email }];
  return {
    ...createTemplate(name, { on: "resolved", ...rule, do: actions }, questions),
    defaults: [[["email", "templates", email], createEmailTemplate(name)]],
  };
}

/** An unhappy customer is not asked about offers. */
const HAPPY_SCORES: Record<string, string> = { stars: "4..", score: "7.." };

/** The question `offers`, and a rule that asks it after the chat. `next` follows a yes. */
function createOffersConsent(site: RuleSections, next?: Question): RuleSections {
  const choices = [
    { name: "yes", label: SAMPLES.yes, ...(next && { do: [{ ask: next.name }] }) },
    { name: "no", label: SAMPLES.no },
  ];
  const offers: Question = { name: "offers", kind: "choice", text: SAMPLES.offers, choices };
  const rule = createSurveyRule("offers", site.rules);
  const previous = site.questions.find(({ name }) => name === [rule.when?.question].flat()[0]);
  const score = HAPPY_SCORES[previous?.kind ?? ""];
  return {
    rules: [
      { name: t("askAboutOffers"), ...rule, when: { ...rule.when, ...(score && { score }) } },
    ],
    questions: next ? [offers, next] : [offers],
  };
}

/** A site's first survey replaces the widget's own stars, so the stars become a survey too. */
export function createMailingListSurvey(site: RuleSections): RuleSections {
  const address: Question = { name: "offers-address", kind: "email", text: SAMPLES.offersAddress };
  const stars = createSurveyTemplate("stars", "rating", site);
  if (createSurveyRule("offers", site.rules).on !== "resolved")
    return createOffersConsent(site, address);
  return withTemplate(stars, createOffersConsent(stars, address));
}

function createDiscountTemplate(site: RuleSections): RuleTemplate {
  const { rules, questions } = createOffersConsent(site);
  const rule = { after: "21d", when: { chats: "2..", agreed: "offers" } };
  const template = createFollowUpTemplate("discount", "discount", rule);
  return { ...template, questions, rules: [...template.rules, ...rules] };
}

/** A site without any target gets one, because the rule could never fire otherwise. */
function createEscalationTemplate({ queues, priorities = [] }: RuleContext): RuleTemplate {
  const [highest] = [...priorities].sort((a, b) => b.minutes - a.minutes);
  const priority = highest && highest.minutes > 0 ? highest.name : "1h";
  const template = createTemplate("escalate", { on: "due", do: [{ priority }, "notify"] });
  if (queues.some(hasTarget)) return template;
  return {
    ...template,
    description: t("escalateWithTarget"),
    defaults: queues.map((_, index) => [["queues", index, "reply_within"], "4h"]),
  };
}

export const listRuleTemplates = (site: RuleContext): RuleTemplate[] => [
  createTemplate(
    "late",
    { on: "late", after: "2m", when: { channel: ["web"] }, do: [{ ask: "email" }, "notify"] },
    [{ name: "email", kind: "email", text: SAMPLES.email }],
  ),
  createSurveyTemplate("stars", "rating", site),
  createTemplate("received", {
    on: "started",
    when: { channel: ["email"] },
    do: [{ message: SAMPLES.received }],
  }),
  createTemplate("unanswered", {
    on: "unanswered",
    after: "3m",
    when: { channel: ["web"], served: true },
    do: [{ message: SAMPLES.unanswered }, "notify"],
  }),
  createTemplate("badRating", {
    on: "rated",
    when: { rating: "..2" },
    do: [{ message: SAMPLES.badRating }, { tag: t("sample.badRatingTag") }],
  }),
  createFollowUpTemplate(
    "rateTomorrow",
    "rate-us",
    { after: "1d", when: { served: true, rated: false }, do: [{ ask: "rating" }] },
    [{ name: "rating", kind: "stars", text: SAMPLES.stars }],
  ),
  createFollowUpTemplate("followUp", "follow-up", { after: "10d", when: { served: true } }),
  createDiscountTemplate(site),
  createEscalationTemplate(site),
];

export const listQuestionTemplates = (): RuleTemplate[] => [
  createTemplate("five", fiveQuestions.rules[0] as Rule, fiveQuestions.questions as Question[]),
];

export const listSurveyTemplates = (site: RuleSections): RuleTemplate[] => [
  createSurveyTemplate("stars", "rating", site),
  createSurveyTemplate("score", "nps", site),
];
