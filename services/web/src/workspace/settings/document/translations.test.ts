import { expect, it } from "vitest";
import { listOutdatedLanguages, translationChecksum, withoutUnusedMarks } from "./translations";

const texts = { en: "Free", de: "Gratis", fr: "Gratuit" };

it.each([
  ["a rewritten text outdates the others", [], { en: "€5" }, ["de", "fr"]],
  ["an undone edit outdates nothing", [], {}, []],
  ["a new language outdates nothing", [], { es: "Gratis" }, []],
  ["a translation catches up by itself", ["de", "fr"], { de: "5 €" }, ["fr"]],
])("%s", (_name, outdated, edit, expected) => {
  expect(listOutdatedLanguages({ texts, outdated }, { ...texts, ...edit })).toEqual(expected);
});

it("keeps a mark as long as its text exists", () => {
  const marks = { outdated_translations: { [translationChecksum("de", "Hallo")]: "de" } };
  const document = { ...marks, widget: { texts: { de: { chatTitle: "Hallo" } } } };
  expect(withoutUnusedMarks(document)).toEqual(document);
  expect(withoutUnusedMarks(marks)).toEqual({ outdated_translations: {} });
});
