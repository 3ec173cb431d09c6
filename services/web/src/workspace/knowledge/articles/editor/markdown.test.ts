import { EditorState } from "prosemirror-state";
import { expect, it } from "vitest";
import { TABLE_COMMANDS } from "./commands";
import { parseArticle, parsePlainArticle, writeArticle } from "./markdown";
import { schema } from "./schema";

it.each([
  "## Returns {#returns}\n\nWithin ~~14~~ **30** days.  \nFree &copy; <kbd>Ctrl</kbd>\n\n***",
  "| Size | Price |\n| --- | --- |\n| `a\\|b`<br>c | ![A \\[box\\]](/v1/images/1) |",
  '[refunds](refunds), [top](#top "Up"), [call](tel:+123), [![](/v1/images/1)](https://a.example/)',
  "3. one\n   - nested\n4. two\n\n   ```sh\n   ls\n   ```\n\n> ### Note",
  "<details>\n<summary>More</summary>\n</details>\n\n- [x] done\n\n[shop]: https://shop.example",
])("an edited block keeps its content: %j", (markdown) => {
  const copy = schema.nodeFromJSON(parseArticle(markdown).toJSON());
  copy.check();
  expect(writeArticle(copy)).toBe(markdown);
});

it("leaves the source of other blocks as it is", () => {
  const rest = "\n\nTitle\n-----\n\n* _one_\n  two\n\na|b\n-:|-\n1|2";
  const { tr } = EditorState.create({ doc: parseArticle(`Hello${rest}`) });
  expect(writeArticle(tr.insertText("Oh. ").doc)).toBe(`Oh. Hello${rest}`);
});

it.each(["# 1", "~5~ *a* <b> &copy;", "1. May", "---"])("typed signs stay text: %j", (text) => {
  expect(parseArticle(writeArticle(parsePlainArticle(text))).textContent).toBe(text);
});

it("makes no link of a script", () => {
  expect(`${parseArticle("[a](javascript:alert(1))")}`).toBe("doc(paragraph(markup))");
});

it("changes the table around the caret", () => {
  const state = EditorState.create({ doc: parseArticle("a|b\n-|-\n1|2") });
  const results: Record<string, string> = {};

  for (const [name, command] of TABLE_COMMANDS)
    command(state, ({ doc }) => {
      results[name] = writeArticle(doc).replace(/\n.*---.*| /g, "");
    });

  expect(results).toEqual({
    addRow: "|a|b|\n|||\n|1|2|",
    addColumn: "|a||b|\n|1||2|",
    removeRow: "|1|2|",
    removeColumn: "|b|\n|2|",
    remove: "",
  });
});
