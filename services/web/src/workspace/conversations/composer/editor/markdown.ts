// Converts between the editor's document and Markdown. The customer must read exactly the
// characters that the agent sees. Pure.
//
// We do not use `prosemirror-markdown`, because it brings a second parser, and does not check that
// emphasis can be read back.

import type { MarkedToken, Token } from "marked";
import type { Attrs, Mark, MarkType, Node } from "prosemirror-model";
import { splitTextAtLinks } from "../../../../ui/text/link-finder";
import { keepAsMarks } from "../../../../ui/text/literal-signs";
import { lexMarkdown } from "../../../../ui/text/markdown-lexer";
import { type EditorSchema, parseLink, schema } from "./schema";

const { nodes, marks } = schema;
const INLINE_MARKUP = /[\\`*[\]]|(?<![a-z\d])_|_(?![a-z\d])|<(?! )|&(?=#?\w+;)/gi;
const MARKUP_WITH_STRIKES = new RegExp(`~|${INLINE_MARKUP.source}`, "gi");
/** The place of the backslash in a line that would begin a block. */
const BLOCK_MARKUP = /^(?:\d+(?=[.)](?:\s|$))|(?=(?:#+|[-+])(?:\s|$)|>|~~~|[-=\s]+$))/;
const EMPHASES: Record<string, string> = { em: "*$&*", strong: "**$&**", del: "~~$&~~" };

const createText = (text: string, set: readonly Mark[] = []) =>
  text ? [schema.text(text, set)] : [];
const createLine = (content: Node[] = []) => nodes.paragraph.create(null, content);

export function parsePlainText(text: string): Node {
  return nodes.doc.create(
    null,
    text.split(/\r\n?|\n/).map((line) => createLine(createText(line))),
  );
}

export function parseMarkdown(markdown: string): Node {
  const tokens = lexMarkdown(markdown);
  return (tokens && nodes.doc.createAndFill(null, parseBlocks(tokens))) ?? parsePlainText(markdown);
}

function parseBlocks(tokens: Token[]): Node[] {
  const blocks: Node[] = [];
  for (const token of tokens as MarkedToken[]) {
    const next = [parseBlock(token) ?? []].flat();
    const areLines = [blocks.at(-1), next[0]].every((block) => block?.type === nodes.paragraph);
    blocks.push(...(areLines ? [createLine()] : []), ...next);
  }
  return blocks;
}

function parseBlock(token: MarkedToken): Node[] | Node | null {
  if (token.type === "space") return null;
  if (token.type === "code") return nodes.codeBlock.create(null, createText(token.text));
  if (token.type === "blockquote")
    return nodes.quote.createAndFill(null, parseBlocks(token.tokens));
  if (token.type === "list_item")
    return nodes.listItem.createAndFill(null, parseBlocks(token.tokens));
  if (token.type === "list") {
    const type = token.ordered ? nodes.orderedList : nodes.bulletList;
    return type.create({ order: token.start }, parseBlocks(token.items));
  }
  const lines: Node[][] = [[]];
  for (const part of parseInline(token, [])) {
    const [first = [], ...others] = part.textContent
      .split("\n")
      .map((text) => createText(text, part.marks));
    lines.at(-1)?.push(...first);
    lines.push(...others);
  }
  return lines.map(createLine);
}

function parseInline(token: MarkedToken, outer: readonly Mark[]): Node[] {
  const { type } = token;
  if ("tokens" in token && token.tokens) {
    const link = "href" in token && parseLink(token.href);
    const mark =
      type === "strong" || type === "em" ? marks[type].create() : link && marks.link.create(link);
    const inner = mark ? mark.addToSet(outer) : outer;
    return token.tokens.flatMap((child) => parseInline(child as MarkedToken, inner));
  }
  if (type === "codespan") return createText(token.text, marks.code.create().addToSet(outer));
  if (type === "text") return createText(token.text, outer);
  return createText(type === "br" ? "\n" : type === "escape" ? token.text : token.raw, outer);
}

export function writeMarkdown(parent: Node): string {
  const blocks = parent.children.map((block, index) => {
    const isNextLine = [block, parent.children[index - 1]].every(
      (one) => one?.type === nodes.paragraph,
    );
    return (isNextLine ? "\n" : "\n\n") + writeBlock(block);
  });
  return blocks.join("").trim();
}

function writeBlock(block: Node): string {
  if (block.textContent.trim() === "") return "";
  if (block.type === nodes.paragraph) return writeLine(block, parseMarkdown);
  if (block.type === nodes.quote) return keepAsMarks(writeMarkdown(block).replace(/^/gm, "> "));
  if (block.type === nodes.codeBlock) return writeCode(block.textContent);
  const items = block.children
    .map(writeMarkdown)
    .filter(Boolean)
    .map((text, index) => {
      const bullet = block.type === nodes.bulletList ? "- " : `${block.attrs.order + index}. `;
      return bullet + text.replaceAll("\n", `\n${" ".repeat(bullet.length)}`);
    });
  return keepAsMarks(items.join("\n"));
}

export function writeCode(code: string, language = ""): string {
  let fence = "```";
  while (code.includes(fence)) fence += "`";
  return [fence + language, code, fence].join("\n");
}

/**
 * Markdown cannot emphasise everything: `**好。**谢谢` shows its asterisks. The second attempt
 * therefore emphasises only from letter to letter, and the last one not at all.
 */
export function writeLine(
  { type, children, textContent }: Node,
  parse: (line: string) => Node,
): string {
  const { marks } = type.schema as EditorSchema;
  const write = (types: MarkType[], emphasised = /\S(.*\S)?/) =>
    writeInline(children, types, emphasised).trim().replace(BLOCK_MARKUP, "$&\\");
  if (children.every((child) => child.marks.length === 0)) return write([]);
  const all = Object.values(marks);
  const attempts = [write(all), write(all, /[\p{L}\d](.*[\p{L}\d])?/u)];
  const isExact = (line: string) => parse(line).textContent.trim() === textContent.trim();
  return attempts.find(isExact) ?? write([marks.link]);
}

function writeInline(parts: readonly Node[], types: MarkType[], emphasised: RegExp): string {
  const [type, ...innerTypes] = types;
  if (!type) return writeUnmarked(parts);
  let line = "";
  for (const { mark, run } of groupByMark(parts, type)) {
    const text = writeInline(run, innerTypes, emphasised);
    if (!mark) line += text;
    else if (type.name === "code") line += text.includes("`") ? text : `\`${joinText(run)}\``;
    else if (type.name !== "link") line += text.replace(emphasised, EMPHASES[type.name] ?? "$&");
    else if (joinText(run) === mark.attrs.href && parseLink(mark.attrs.href))
      line += `<${mark.attrs.href}>`;
    // An exclamation mark would make a picture of the link.
    else line = `${line.replace(/!$/, "\\!")}[${text}](${writeTarget(mark.attrs)})`;
  }
  return line;
}

/** The address and the title of a link or a picture. */
export function writeTarget({ href, title }: Attrs): string {
  const address = href.replace(/[\\()]/g, "\\$&").replaceAll(" ", "%20");
  return title ? `${address} ${JSON.stringify(title)}` : address;
}

/** A part that is no text, such as an article's picture, writes itself. */
function writeUnmarked(parts: readonly Node[]): string {
  const index = parts.findIndex((part) => !part.isText);
  const leaf = parts[index];
  if (leaf) {
    const before = writeUnmarked(parts.slice(0, index));
    return before + leaf.type.spec.toMarkdown(leaf) + writeUnmarked(parts.slice(index + 1));
  }

  const isInLink = parts[0]?.marks.some((mark) => mark.type.name === "link");
  const markup = parts[0]?.type.schema.marks.del ? MARKUP_WITH_STRIKES : INLINE_MARKUP;
  return escapeText(joinText(parts), markup, !isInLink);
}

const joinText = (parts: readonly Node[]) => parts.map((part) => part.text).join("");

function groupByMark(parts: readonly Node[], type: MarkType) {
  const groups: { mark: Mark | undefined; run: Node[] }[] = [];
  for (const part of parts) {
    const [mark, last] = [type.isInSet(part.marks), groups.at(-1)];
    if (last && (mark ? last.mark?.eq(mark) : !last.mark)) last.run.push(part);
    else groups.push({ mark, run: [part] });
  }
  return groups;
}

/** A backslash would cut a web address in two, so such an address becomes a link. */
function escapeText(whole: string, markup: RegExp, mayLink: boolean): string {
  const parts = splitTextAtLinks(whole).map(({ text, href }) => {
    const escaped = text.replace(markup, "\\$&");
    if (!href || !mayLink || escaped === text) return escaped;
    return /^http/i.test(text) ? `<${text}>` : `[${escaped}](<${href}>)`;
  });
  return parts.join("");
}
