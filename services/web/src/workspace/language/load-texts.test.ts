import { describe, expect, it } from "vitest";
import { createTranslate, type StaffText } from "./load-texts";
import { chooseStaffLanguage, LANGUAGE_NAMES } from "./page-language";

const files = import.meta.glob<Record<string, StaffText>>(["../**/texts/*.json", "!../widget/**"], {
  base: "../",
  eager: true,
  import: "default",
});
const sources = import.meta.glob<string>(["../**/*.{ts,tsx}", "!**/*.test.*"], {
  base: "../",
  eager: true,
  query: "?raw",
  import: "default",
});
const folders = new Set(Object.keys(files).map((path) => path.replace(/texts\/[^/]+$/, "")));

const placeholders = (form: string) => [...new Set(form.match(/\{\w+\}/g))].sort();

/** The placeholders of each form. A singular may leave out its count: "one chat". */
function describePlaceholders(text: StaffText | undefined) {
  if (typeof text !== "object") return placeholders(text ?? "");
  const forms = Object.values(text).map((form) => placeholders(`${form} {count}`).join());
  return { other: placeholders(text.other), forms: [...new Set(forms)] };
}

it("finds the texts of the workspace", () => {
  expect(folders).toContain("./conversations/thread/notices/");
});

describe.each([...folders])("the texts of %s", (folder) => {
  const english = files[`${folder}texts/en.json`] ?? {};

  it.each(Object.keys(LANGUAGE_NAMES))("are complete in %s", (language) => {
    const texts = files[`${folder}texts/${language}.json`] ?? {};
    expect(Object.keys(texts).sort()).toEqual(Object.keys(english).sort());
    for (const [key, text] of Object.entries(english)) {
      expect(texts[key], key).toBeTruthy();
      expect(describePlaceholders(texts[key]), key).toEqual(describePlaceholders(text));
    }
  });

  it("are all used", () => {
    const code = Object.entries(sources)
      .flatMap(([path, source]) => (path.startsWith(folder) ? [source] : []))
      .join("\n");
    // A key with a dot may be put together, as in t(`status.${status}`).
    const isUsed = (key: string) =>
      code.includes(`"${key}"`) ||
      (folder.endsWith("/notices/") && code.includes(`\n  ${key}: {`)) ||
      [...key.matchAll(/\./g)].some((dot) => code.includes(`\`${key.slice(0, dot.index)}.\${`));
    expect(Object.keys(english).filter((key) => !isUsed(key))).toEqual([]);
  });
});

describe("createTranslate", () => {
  const texts = {
    greeting: "Hallo {name}",
    chats: { one: "Ein Chat", other: "{count} Chats" },
  };
  const t = createTranslate(texts, "de");

  it("chooses the plural form and writes numbers in the language", () => {
    expect(t("chats", { count: 1 })).toBe("Ein Chat");
    expect(t("chats", { count: 1200 })).toBe("1.200 Chats");
  });

  it("does not look for placeholders in a value", () => {
    expect(t("greeting", { name: "{name} $&" })).toBe("Hallo {name} $&");
  });
});

it("chooseStaffLanguage prefers the chosen language, and formats dates in the language of the texts", () => {
  expect(chooseStaffLanguage(undefined, ["pl", "de-CH"]).language).toBe("de-CH");
  expect(chooseStaffLanguage("fr", ["de-CH"]).language).toBe("fr");
  expect(chooseStaffLanguage(undefined, ["pl-PL"]).language).toBe("en");
});
