// Connects the pages of rules and questions with the draft of the site's document.

import { useRoute } from "../../../navigation/router";
import { isCard } from "../../document/site-document";
import { openSettings, renameInAddress } from "../../routing";
import { useDocument } from "../../settings-store";
import {
  pageOfQuestion,
  pageOfRule,
  type RuleContext,
  type RuleSections,
  withTemplate,
} from "./rule-document";
import { inOneLanguage, inSiteLanguages, type RuleTemplate } from "./rule-templates";

export function useRuleContext(): RuleContext {
  const { draft } = useDocument();
  const { rules = [], questions = [], queues = [], calendars = [] } = draft;
  const webhooks = draft.webhooks?.filter(
    (webhook) => !isCard(webhook) && webhook.format !== "mcp",
  );
  return { ...draft, rules, questions, queues, calendars, webhooks };
}

/** Returns a function that appends to the draft, and opens the form of the new rule or question. */
export function useAddToDraft() {
  const document = useDocument();
  const site = useRuleContext();
  return (template: Partial<RuleTemplate>, opened: keyof RuleSections) => {
    const added = (template.title ? inSiteLanguages : inOneLanguage)(template, site);
    for (const [path, value] of added.defaults ?? [])
      if (document.get(path) === undefined) document.set(path, value);
    const { rules, questions } = withTemplate(site, { rules: [], questions: [], ...added });
    if (rules.length > 0) document.set(["rules"], rules);
    if (questions.length > 0) document.set(["questions"], questions);
    const rule = rules[site.rules.length];
    const question = opened === "questions" && added.questions?.[0];
    if (question) openSettings(`${pageOfQuestion(question)}/${question.name}`);
    else if (rule) openSettings(`${pageOfRule(rule)}/${rule.name}`);
  };
}

type ItemSections = Required<Pick<RuleContext, "rules" | "questions" | "routes">>;

export interface OpenItem<Item> {
  item: Item;
  path: readonly [keyof ItemSections, number];
  rename(name: string): void;
}

/**
 * The item that the address names. It is found by name, because a colleague's change
 * may move it in the list.
 */
export function useOpenItem<Section extends keyof ItemSections>(
  section: Section,
  rest: string,
): OpenItem<ItemSections[Section][number]> | undefined {
  const document = useDocument();
  const items = document.get<ItemSections[Section][number][]>([section]) ?? [];
  const indexOf = (name: string | undefined) => items.findIndex((item) => item.name === name);
  // Discarding the changes brings the first name back.
  const renamedIndex = indexOf(useRoute().path[1]);
  const index = renamedIndex >= 0 ? renamedIndex : indexOf(rest);
  const item = items[index];
  const rename = (name: string) => {
    document.set([section, index, "name"], name);
    renameInAddress(rest, name);
  };
  return item && { item, path: [section, index], rename };
}
