// Converts between the editor's document and an article's Markdown. A block that nobody has changed
// keeps its source, character for character.

import { Lexer, type MarkedToken, type Token, type Tokens } from "marked";
import type { Mark, Node } from "prosemirror-model";
import { decodeEntities } from "../../../../ui/text/html-entities";
import { writeCode, writeLine } from "../../../conversations/composer/editor/markdown";
import { schema } from "./schema";

const { nodes, marks } = schema;
/** An edit replaces the nodes that it touches, and so drops their entries. */
const sources = new WeakMap<Node, string>();

const createText = (text: string, set: readonly Mark[] = []) =>
  text ? [schema.text(text, set)] : [];
const keepMarkup = (source: string) => nodes.markupBlock.create(null, createText(source.trimEnd()));
const listBlocks = (tokens: Token[]) =>
  (tokens as MarkedToken[]).filter(({ type }) => type !== "space");

export function parseArticle(markdown: string): Node {
  const parseAndRemember = (token: MarkedToken) => {
    const block = parseBlock(token);
    sources.set(block, token.raw.trimEnd());
    return block;
  };
  try {
    return fill("doc", listBlocks(Lexer.lex(markdown)).map(parseAndRemember));
  } catch {
    // Thousands of nested quotes overflow the stack.
    return fill("doc", [keepMarkup(markdown)]);
  }
}

export function parsePlainArticle(text: string): Node {
  return fill(
    "doc",
    text.split(/[\r\n]+/).map((line) => fill("paragraph", createText(line))),
  );
}

/** Adds the empty paragraph that a node may need. */
export function fill(type: keyof typeof nodes, content: Node[] = []): Node {
  return nodes[type]?.createAndFill(null, content) as Node;
}

function parseBlock(token: MarkedToken): Node {
  switch (token.type) {
    case "paragraph":
    case "text":
      return fill("paragraph", parseInline(token));
    case "heading":
      return nodes.heading.create({ level: token.depth }, parseInline(token));
    case "code":
      return nodes.codeBlock.create({ language: token.lang ?? "" }, createText(token.text));
    case "hr":
      return fill("rule");
    case "blockquote":
      return fill("quote", listBlocks(token.tokens).map(parseBlock));
    case "list": {
      if (token.items.some((item) => item.task)) return keepMarkup(token.raw);
      const items = token.items.map((item) =>
        fill("listItem", listBlocks(item.tokens).map(parseBlock)),
      );
      return nodes[token.ordered ? "orderedList" : "bulletList"].create(
        { order: token.start },
        items,
      );
    }
    case "table":
      return fill(
        "table",
        [token.header, ...token.rows].map((row) => fill("row", row.map(parseCell))),
      );
    default:
      return keepMarkup(token.raw);
  }
}

function parseCell({ tokens }: Tokens.TableCell): Node {
  const content = tokens.flatMap((token) => parseInline(token as MarkedToken));
  return fill("cell", [fill("paragraph", content)]);
}

function parseInline(token: MarkedToken, outer: readonly Mark[] = []): Node[] {
  const { type, raw } = token;
  const markup = (source: string) => [nodes.markup.create({ source }, null, outer)];
  if (type === "image") return [nodes.picture.create({ ...token, alt: token.text }, null, outer)];
  if (type === "link" && !marks.link.spec.parseAddress(token.href)) return markup(raw);
  if ("tokens" in token && token.tokens) {
    const inner = marks[type]?.create(token).addToSet(outer) ?? outer;
    return token.tokens.flatMap((child) => parseInline(child as MarkedToken, inner));
  }

  if (type === "br" || /^<br ?\/?>$/.test(raw)) return [fill("lineBreak")];
  if (type === "codespan") return createText(token.text, marks.code.create().addToSet(outer));
  if (type === "escape") return createText(token.text, outer);
  if (type !== "text") return markup(raw);
  // Every second part is an entity.
  return raw.split(/(&#?\w+;)/).flatMap((part, index) => {
    const text = decodeEntities(part).replace(/ *\n */g, " ");
    return index % 2 && text === part ? markup(part) : createText(text, outer);
  });
}

export function writeArticle(parent: Node): string {
  let markdown = "";
  for (const block of parent.children) {
    const source = sources.get(block) ?? writeBlock(block);
    sources.set(block, source);
    // An empty line before a nested list would space out the whole list.
    const gap = parent.type === nodes.listItem && /^(?:-|1\.) /.test(source) ? "\n" : "\n\n";
    if (source) markdown += (markdown && gap) + source;
  }
  return markdown;
}

function writeBlock(block: Node): string {
  switch (block.type) {
    case nodes.paragraph:
      return writeLines(block).join("  \n");
    case nodes.heading: {
      const words = writeLines(block)
        .join(" ")
        .replace(/ (#+)$/, " \\$1");
      return words && `${"#".repeat(block.attrs.level)} ${words}`;
    }
    case nodes.codeBlock:
      return writeCode(block.textContent, block.attrs.language);
    case nodes.markupBlock:
      return block.textContent;
    case nodes.rule:
      return "***";
    case nodes.quote:
      return writeArticle(block).replace(/^/gm, "> ");
    case nodes.table:
      return writeTable(block);
    default:
      return writeList(block);
  }
}

function writeList({ type, attrs, children }: Node): string {
  const items = children
    .map(writeArticle)
    .filter(Boolean)
    .map((text, index) => {
      const bullet = type === nodes.bulletList ? "- " : `${attrs.order + index}. `;
      return bullet + text.replace(/\n(?=.)/g, `\n${" ".repeat(bullet.length)}`);
    });
  return items.join("\n");
}

function writeTable({ children }: Node): string {
  const writeCell = (cell: Node) =>
    writeLines(cell).join("<br>").replaceAll("\n", "<br>").replaceAll("|", "\\|");
  const rows = children.map((row) => row.children.map(writeCell));
  const dashes = Array<string>(Math.max(...rows.map((row) => row.length))).fill("---");
  rows.splice(1, 0, dashes);
  return rows
    .map((row) => `| ${dashes.map((_, column) => row[column] ?? "").join(" | ")} |`)
    .join("\n");
}

/** The lines of all text in `block`, without the empty ones. */
function writeLines(block: Node): string[] {
  if (!block.isTextblock) return block.children.flatMap(writeLines);

  const lines: Node[][] = [[]];
  for (const part of block.children) {
    if (part.type === nodes.lineBreak) lines.push([]);
    else lines.at(-1)?.push(part);
  }
  return lines.map((line) => writeLine(fill("paragraph", line), parseArticle)).filter(Boolean);
}
