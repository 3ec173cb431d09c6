import { expect, it } from "vitest";
import { describeProblem, REASON_PHRASES, translateReason } from "./problem-texts";

const sources = import.meta.glob<string>("../../../../{lib/core,desk,courier}/src/**/*.rs", {
  eager: true,
  query: "?raw",
  import: "default",
});
const withoutValues = (text: string) => text.replace(/\{[\w:?]*\}/g, "x");

it("translates every reason of the server's checks", () => {
  const reasons = Object.entries(sources)
    .filter(([path]) => /configuration\/checks|schema\/formats/.test(path))
    .flatMap(([, code]) => code.match(/"([^"\\\n]|\\.)*"/g) ?? [])
    .filter((text) => /[a-z] [a-z]/.test(text));
  expect(reasons.length).toBeGreaterThan(80);
  expect(reasons.filter((reason) => !translateReason(withoutValues(reason)))).toEqual([]);
});

it("knows only phrases that the server still uses", () => {
  const code = Object.values(sources).join();
  const isUsed = (phrase: string) => phrase.split(/\{\w+\}/).every((part) => code.includes(part));
  expect(REASON_PHRASES.filter((phrase) => !isUsed(phrase))).toEqual([]);
});

it("prefers the specific phrase, and writes its values in words", () => {
  expect(describeProblem("rule a: can never fire: there is no question nps")).toContain("“nps”");
  expect(describeProblem("max_wait 9d is not within 30s to 7days")).toContain(
    "30 seconds and 7 days",
  );
});
