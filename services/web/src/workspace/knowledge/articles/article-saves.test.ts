// Mixes edits of an article, and checks what each button of the editor publishes and keeps.

import type { Article } from "@frontdesk/client/api";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { keepUnsavedEdits, selectSavedEdits } from "./article-saves";

const LANGUAGES = ["en", "de", "zh"];

const articles = (bodies: string[]) =>
  fc.record({
    slug: fc.constantFrom("refunds", "returns"),
    staffOnly: fc.boolean(),
    texts: fc
      .tuple(
        fc.subarray(LANGUAGES.slice(1)),
        fc.array(fc.record({ body: fc.constantFrom(...bodies), draft: fc.boolean() }), {
          minLength: LANGUAGES.length,
          maxLength: LANGUAGES.length,
        }),
      )
      .map(([others, texts]) =>
        ["en", ...others].map((language, at) => ({ language, ...texts[at] })),
      ),
  });

const saves = fc
  .tuple(articles(["stored"]), articles(["stored", "edited"]), fc.nat(), fc.boolean())
  .map(([stored, edited, index, draft]) => {
    const language = edited.texts[index % edited.texts.length]?.language;
    const sent = selectSavedEdits(stored, edited, language, draft);
    return { stored, edited, language, draft, sent };
  });

function listPublicTexts({ slug, staffOnly, texts = [] }: Article, except: string | undefined) {
  const shown = texts.filter(({ draft, language }) => !staffOnly && !draft && language !== except);
  return shown.map(({ language, body }) => `${language}/${slug}: ${body}`).sort();
}

const listEdits = ({ slug, staffOnly, texts = [] }: Article) => [
  slug,
  staffOnly,
  ...texts.map(({ language, body }) => `${language}: ${body}`),
];

it("changes nothing for the readers of other languages when it saves a draft", async () => {
  const check = fc.property(saves, ({ stored, language, draft, sent }) => {
    if (draft) expect(listPublicTexts(sent, undefined)).toEqual(listPublicTexts(stored, language));
  });
  await fc.assert(check, { seed: 1, numRuns: 500 });
});

it("publishes no edit of a language that is not shown", async () => {
  const check = fc.property(saves, ({ language, sent }) => {
    expect(listPublicTexts(sent, language).join()).not.toContain("edited");
  });
  await fc.assert(check, { seed: 1, numRuns: 500 });
});

it("keeps each edit that it does not save", async () => {
  const check = fc.property(saves, ({ edited, sent }) => {
    expect(listEdits(keepUnsavedEdits(sent, sent, edited) ?? sent)).toEqual(listEdits(edited));
  });
  await fc.assert(check, { seed: 1, numRuns: 500 });
});
