// Two people edit one article, and neither loses a word unseen.

import type { Article } from "@frontdesk/client/api";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { rebaseEdits } from "./article-rebase";

const BASE: Article = {
  slug: "old",
  texts: ["en", "de"].map((language) => ({ language, title: "old", body: "old" })),
};

/** Each changed value names its author and its place. */
function editsBy(author: string) {
  const value = (place: string) => fc.constantFrom("old", `${author} ${place}`);
  const text = (language: string) =>
    fc.record({
      language: fc.constant(language),
      title: value(`${language} title`),
      body: value(`${language} body`),
    });
  const translations = fc.tuple(fc.option(text("de")), fc.option(text("zh"), { freq: 2 }));
  return fc.record({
    slug: value("slug"),
    texts: fc.tuple(text("en"), translations).map(([en, rest]) => [en, ...rest.filter(Boolean)]),
  }) as fc.Arbitrary<Article>;
}

const listEdits = (value: unknown) => JSON.stringify(value).match(/(Ann|Ben) [^"]+/g) ?? [];

it("keeps each own edit, and keeps or shows each edit of the colleague", async () => {
  const check = fc.property(editsBy("Ann"), editsBy("Ben"), (own, stored) => {
    const { article, conflicts } = rebaseEdits(BASE, own, stored);

    expect(listEdits(article)).toEqual(expect.arrayContaining(listEdits(own)));
    expect(listEdits([article, conflicts])).toEqual(expect.arrayContaining(listEdits(stored)));
  });
  await fc.assert(check, { seed: 1, numRuns: 500 });
});

it("lists the same conflicts until the article is saved", async () => {
  const check = fc.property(editsBy("Ann"), editsBy("Ben"), (own, stored) => {
    const first = rebaseEdits(BASE, own, stored);

    expect(rebaseEdits(first.base, first.article, stored)).toEqual(first);
  });
  await fc.assert(check, { seed: 1, numRuns: 500 });
});

it("has no conflict if the two change different fields", () => {
  const own = { ...BASE, slug: "new" };
  const stored = { ...BASE, texts: [{ language: "en", title: "old", body: "new" }] };

  const { article, conflicts } = rebaseEdits(BASE, own, stored);

  expect([article, conflicts]).toEqual([{ ...stored, slug: "new" }, []]);
});
