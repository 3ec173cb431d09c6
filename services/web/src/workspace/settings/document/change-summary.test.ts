import { expect, it } from "vitest";
import { withTemplate } from "../conversations/rules/rule-document";
import {
  inSiteLanguages,
  listQuestionTemplates,
  listSurveyTemplates,
} from "../conversations/rules/rule-templates";
import { summarizeChanges } from "./change-summary";

const EMPTY = { rules: [], questions: [] };

it.each([...listQuestionTemplates(), ...listSurveyTemplates(EMPTY)])(
  "counts the template $title as one change",
  (template) => {
    const after = withTemplate(EMPTY, inSiteLanguages(template, { languages: ["de", "pl"] }));
    const [change, ...others] = summarizeChanges({}, after);
    expect([change?.path, others]).toEqual([["rules", { item: template.title }], []]);
    expect(change?.parts.map((part) => part.after)).toEqual(after.questions);
    expect(new Set(JSON.stringify(after).match(/"(en|de|es|fr|zh|pl)"/g))).toEqual(
      new Set(['"de"']),
    );
  },
);

it("counts marks that have moved to another text of the same language", () => {
  const marked = (checksum: string) => ({ outdated_translations: { [checksum]: "de" } });
  expect(summarizeChanges(marked("a"), marked("b"))).toHaveLength(1);
});
