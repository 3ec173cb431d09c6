// Connects the pages of rules and questions with the draft of the site's document.

import { useState } from "preact/hooks";
import { useAdmin } from "../admin-store";
import { navigate, pageHref } from "../routing";
import { pageOfRule, type RuleContext, type RuleSections, withTemplate } from "./rule-document";
import type { RuleTemplate } from "./rule-templates";

export function useRuleContext(): RuleContext {
  const { document } = useAdmin();
  const section = <Name extends keyof RuleContext>(name: Name) =>
    document.get<RuleContext[Name]>([name]);
  return {
    rules: section("rules") ?? [],
    questions: section("questions") ?? [],
    queues: section("queues") ?? [],
    calendars: section("calendars") ?? [],
    priorities: section("priorities"),
    webhooks: section("webhooks"),
    mail: section("mail"),
  };
}

/** Returns a function that appends to the draft, and opens the form of the new rule or question. */
export function useAddToDraft() {
  const { document } = useAdmin();
  const site = useRuleContext();
  return (added: Partial<RuleTemplate>, opened: keyof RuleSections) => {
    for (const [path, value] of added.defaults ?? [])
      if (document.get(path) === undefined) document.set(path, value);
    const { rules, questions } = withTemplate(site, { rules: [], questions: [], ...added });
    if (rules.length > 0) document.set(["rules"], rules);
    if (questions.length > 0) document.set(["questions"], questions);
    const rule = rules[site.rules.length];
    if (opened === "questions") navigate(`questions/${added.questions?.[0]?.name}`);
    else if (rule) navigate(`${pageOfRule(rule)}/${rule.name}`);
  };
}

export interface OpenItem<Item> {
  item: Item;
  path: readonly [keyof RuleSections, number];
  rename(name: string): void;
}

/**
 * The rule or question that the address names. It is found by name, because a colleague's change
 * may move it in the list.
 */
export function useOpenItem<Section extends keyof RuleSections>(
  section: Section,
  page: string,
  nameInAddress: string,
): OpenItem<RuleSections[Section][number]> | undefined {
  const { document } = useAdmin();
  const items: RuleSections[Section][number][] = useRuleContext()[section];
  const [renamed, setRenamed] = useState<{ from: string; to: string }>();
  const indexOf = (name: string | undefined) => items.findIndex((item) => item.name === name);
  if (renamed && renamed.from !== nameInAddress) setRenamed(undefined);
  // Discarding the changes brings the first name back.
  const renamedIndex = renamed?.from === nameInAddress ? indexOf(renamed.to) : -1;
  const index = renamedIndex >= 0 ? renamedIndex : indexOf(nameInAddress);
  const item = nameInAddress ? items[index] : undefined;
  const rename = (name: string) => {
    document.set([section, index, "name"], name);
    setRenamed({ from: nameInAddress, to: name });
    // Navigating would take the focus out of the field.
    history.replaceState(history.state, "", pageHref(`${page}/${name}`));
  };
  return item && { item, path: [section, index], rename };
}
