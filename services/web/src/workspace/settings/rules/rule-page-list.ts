// The pages of greetings, rules, questions and canned replies, in the order of the navigation.

import { type DocumentPath, getAtPath } from "../document/document-path";
import type { SiteDocument } from "../document/site-document";
import type { AdminPage } from "../page-list";
import { GreetingsPage } from "./greetings-page";
import { QuestionsPage } from "./questions-page";
import { RepliesPage } from "./replies-page";
import { pageOfRule, type Rule } from "./rule-document";
import { GreetingIcon, QuestionIcon, ReplyIcon, RuleIcon } from "./rule-icons";
import { RulesPage } from "./rules-page";
import { t } from "./texts";

function routeOfPlace(path: DocumentPath, draft: SiteDocument): string {
  const item = path.length > 1 ? getAtPath(draft, path.slice(0, 2)) : undefined;
  const { name = "" } = (item ?? {}) as { name?: string };
  return `${path[0] === "rules" && item ? pageOfRule(item as Rule) : path[0]}/${name}`;
}

export const RULE_PAGES: readonly AdminPage[] = [
  { path: "greetings", title: () => t("title.greetings"), Icon: GreetingIcon, View: GreetingsPage },
  { path: "replies", title: () => t("title.replies"), Icon: ReplyIcon, View: RepliesPage },
  {
    path: "questions",
    title: () => t("title.questions"),
    Icon: QuestionIcon,
    View: QuestionsPage,
    routeOfPlace,
  },
  { path: "rules", title: () => t("title.rules"), Icon: RuleIcon, View: RulesPage, routeOfPlace },
];
