// Rules and questions that most shops want. Their texts are in the language of the page, so that
// no translation stays behind when somebody changes one. Pure.

import { TEXTS_LANGUAGE } from "../../staff/page-language";
import fiveQuestions from "./five-questions.json";
import {
  createSurveyRule,
  type LocalizedText,
  type Question,
  type Rule,
  type RuleSections,
} from "./rule-document";
import { t } from "./texts";

export interface RuleTemplate extends RuleSections {
  title: string;
  description: string;
}

export const inPageLanguage = (text: string): LocalizedText => ({ [TEXTS_LANGUAGE]: text });

type TemplateName = "late" | "unanswered" | "stars" | "score" | "badRating";

function createTemplate(name: TemplateName, rule: Omit<Rule, "name">, questions: Question[] = []) {
  const title = t(`template.${name}`);
  const description = t(`templateHelp.${name}`);
  return { title, description, rules: [{ name: title, ...rule }], questions };
}

function createSurveyTemplate(kind: "stars" | "score", name: string, site: RuleSections) {
  const rule = createSurveyRule(name, site.rules);
  return createTemplate(kind, rule, [{ name, kind, text: inPageLanguage(t(`sample.${kind}`)) }]);
}

export const listRuleTemplates = (site: RuleSections): RuleTemplate[] => [
  createTemplate("late", { on: "late", after: "2m", do: [{ ask: "email" }, "notify"] }, [
    { name: "email", kind: "email", text: inPageLanguage(t("sample.email")) },
  ]),
  createSurveyTemplate("stars", "rating", site),
  createTemplate("unanswered", {
    on: "unanswered",
    after: "3m",
    do: [{ message: inPageLanguage(t("sample.unanswered")) }, "notify"],
  }),
  createTemplate("badRating", {
    on: "rated",
    when: { rating: "..2" },
    do: [{ message: inPageLanguage(t("sample.badRating")) }, { tag: t("sample.badRatingTag") }],
  }),
];

export const listQuestionTemplates = (site: RuleSections): RuleTemplate[] => [
  {
    ...(fiveQuestions as RuleSections),
    title: t("template.five"),
    description: t("templateHelp.five"),
  },
  createSurveyTemplate("stars", "rating", site),
  createSurveyTemplate("score", "nps", site),
];
