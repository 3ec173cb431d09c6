import * as fc from "fast-check";
import { expect, it } from "vitest";
import cases from "../../../../../../lib/conversation/src/content/messages/literal_signs.json";
import { FUZZ_RUNS, forAll } from "../../../../fuzz/client-test-helpers";
import { protectLiteralSigns } from "../../../../ui/text/literal-signs";
import { parseMarkdown, parsePlainText, writeMarkdown } from "./markdown";
import { schema } from "./schema";

it.each([
  "Hello Ada,\n\nit ships **today, *really*** (5 < 6).\nYours, first_last@shop.example",
  "- one\n- two\n  more\n\n9. nine\n10. ten\n\n> a\n> b\n\nafter",
  "-  3 EUR\n- more\n\n>  50 EUR",
  "See [the **shop**](https://shop.example/a\\(b) or `a*b`\n\n````\n```\n````",
])("a draft comes back as it was: %j", (markdown) => {
  expect(writeMarkdown(parseMarkdown(markdown))).toBe(markdown);
});

it.each(cases.literal)("a canned reply keeps its figures and signs: %j", (text) => {
  const inserted = parseMarkdown(text);
  for (const { children } of [inserted, parseMarkdown(writeMarkdown(inserted))])
    expect(children.map((line) => line.textContent).join("\n")).toBe(text);
});

it.each(cases.nested)("a nested list keeps its figures: %j", (text) => {
  expect(parseMarkdown(text).textContent.match(/[\d*]+/g)).toEqual(text.match(/[\d*]+/g));
});

it.each(cases.formatted)("formatting and code get no escapes: %j", (text) => {
  expect(protectLiteralSigns(text)).toBe(text);
});

it.each(cases.code)("code keeps all its signs: %j", (text) => {
  expect(parseMarkdown(`\`\`\`\n${text}\n\`\`\``).textContent).toBe(text);
});

it("formatting drops no typed character", async () => {
  const unit = fc.constantFrom(
    ..."\n a好5#>`[]()<",
    ...["\n\n", "    ", "# ", "+ ", "- ", "* ", "> ", "---", "===", "~~~", "```", "**", "1) "],
    ...["[a]: b", "[a](b)", "&amp;", "&#35;", "<b>"],
  );
  // These signs may stand for formatting that is shown. A backslash may protect a figure in code.
  const characters = (text: string) => text.replace(/[-*`>\\\s]/g, "");
  await forAll(
    [fc.string({ unit, minLength: 1, maxLength: 12 })],
    { numRuns: FUZZ_RUNS },
    (typed) => {
      const shown = parseMarkdown(typed).textContent;
      expect(characters(shown)).toBe(characters(typed));
      expect(shown.trim() === "").toBe(typed.trim() === "");
    },
  );
});

it("keeps dangerous links and HTML as text", () => {
  const hostile = "[a](javascript:alert(1)) ![b](data:text/html,c) <img src=x>";
  const [text] = parseMarkdown(hostile).child(0).children;
  expect([text?.text, text?.marks]).toEqual([hostile, []]);
});

it("keeps an address whole", () => {
  const text = parsePlainText("2*3 https://a.example/_b_");
  expect(writeMarkdown(text)).toBe("2\\*3 <https://a.example/_b_>");
});

it("shows the customer the agent's characters, however they are formatted", async () => {
  const unit = fc.constantFrom(
    ..."a1 *_`\\[]()<>!#-+=~.好。",
    "&amp;",
    "1. ",
    " https://a.example/b ",
  );
  const marks = Object.values(schema.marks).map((type) =>
    type.create({ href: "https://b.example/" }),
  );
  const anyText = fc
    .tuple(fc.string({ unit, minLength: 1, maxLength: 4 }), fc.subarray(marks))
    .map(([text, set]) => schema.text(text, set));
  const anyLine = fc
    .array(anyText, { maxLength: 4 })
    .map((texts) => schema.node("paragraph", null, texts));
  await forAll(
    [fc.array(anyLine, { minLength: 1, maxLength: 3 })],
    { numRuns: FUZZ_RUNS },
    (lines) => {
      const written = schema.node("doc", null, lines);
      const markdown = writeMarkdown(written);
      const shown = parseMarkdown(markdown).textContent;
      expect(shown.replaceAll(" ", ""), markdown).toBe(written.textContent.replaceAll(" ", ""));
    },
  );
});
