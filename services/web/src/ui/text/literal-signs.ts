// Escapes the signs that belong to a figure, a path or an address, which Markdown would take for
// formatting, and switches off the syntax that a message cannot show. `literal_signs.rs` and
// `unused_syntax.rs` in `services/lib/conversation/src/content/messages` have the same rules, and explain them. Pure.

const ITEM_NUMBER = /^\s*((?:[>+*-][ \t>+*-]*)?\d{1,9})(?=[.)](?:\s|$))/;
const ITEM_MARKS = /([ >]*)(?:(\d{1,9})[.)](?=\s|$)|[-+*](?= ))/gy;
const INDENTED = /^( {4}|\t)/;
/** `- 3 EUR` is an amount, and `- 3 chairs` is an item of a list. */
const LEADING_SIGN = /^- \d[\d.,]* ?[^\s\d.,].{0,2}\s*$/;
/** Such as `> 5 kg costs more`. */
const COMPARISON = /^> [\d$€£¥]/;
/** The marks of lists and quotes before a heading, a dividing line, HTML or another unused form. */
const BEFORE_UNUSED_BLOCK =
  /^(?:[ \t>]|(?:[-*]|\d+\.)[ \t])*?(?=[#+<]|~~~|\d+\)|>[^ \t>]|[-=_*][-=_* \t]*$)/;
/** The signs that begin a definition, a character reference, a picture and a forced line break. */
const UNUSED_INLINE_SIGN = /\](?=:)|&(?=[#a-z])|[^ \t[]!(?=\[)|\\$/gi;

/** Unicode reserves this code point for use inside programs. */
export const GUARD = "\ufdd0";

export function guardUnusedSyntax(markdown: string): string {
  const lines = markdown.split(/\r\n?|\n/);
  // A single line with an asterisk is a footnote, and no list.
  const hasFootnote = lines.filter((line) => /^\s*\* /.test(line)).length === 1;

  const guarded: string[] = [];
  for (const line of lines) {
    const isInQuote = guarded.at(-1)?.startsWith(">");
    const beginsWithSign =
      (hasFootnote && line.startsWith("* ")) || (!isInQuote && COMPARISON.test(line));
    const text = line.replace(beginsWithSign ? /^/ : BEFORE_UNUSED_BLOCK, `$&${GUARD}`);
    guarded.push(text.replace(UNUSED_INLINE_SIGN, `$&${GUARD}`));
  }
  return guarded.join("\n");
}

export function protectLiteralSigns(markdown: string): string {
  const lines = markdown.split("\n");
  const fences = lines.map((line) => line.includes("```"));
  const firstFence = fences.indexOf(true);
  const lastFence = fences.lastIndexOf(true);
  const places = splitSections(lines).flatMap(readLists);

  const protect = (line: string, index: number) => {
    if (places[index]?.isCode || (firstFence <= index && index <= lastFence)) return line;
    // Every second part is code.
    const parts = line
      .split("`")
      .map((part, nth) => (nth % 2 ? part : part.replace(/[^ ]+/g, protectWord)));
    const text = parts.join("`").replace(LEADING_SIGN, "\\$&");
    // Without its list, an indented line could become code.
    return places[index]?.wouldRenumber ? text.replace(ITEM_NUMBER, "$1\\") : text;
  };
  return lines.map(protect).join("\n");
}

/** For a real list or quote. A second space keeps its mark from being read as the sign of an amount. */
export function keepAsMarks(block: string): string {
  return block.replace(/^[->] .*/gm, (line) =>
    LEADING_SIGN.test(line) || COMPARISON.test(line) ? line.replace(" ", "  ") : line,
  );
}

/** A list ends only at a paragraph after an empty line. */
function splitSections(lines: string[]): string[][] {
  const sections: string[][] = [[]];
  for (const [index, line] of lines.entries()) {
    if (!lines[index - 1]?.trim() && /^(?![-+*] |\d{1,9}[.)](\s|$))\S/.test(line))
      sections.push([]);
    sections.at(-1)?.push(line);
  }
  return sections;
}

function readLists(section: string[]): { isCode: boolean; wouldRenumber: boolean }[] {
  const open: { textColumn: number; digits: string }[] = [];
  let wouldRenumber = false;

  const codeLines = section.map((line) => {
    let isCode = INDENTED.test(line);
    if (LEADING_SIGN.test(line) || (isCode && open.length === 0)) return isCode;
    for (const mark of line.replaceAll("\t", "    ").matchAll(ITEM_MARKS)) {
      const [whole, indent = "", digits = ""] = mark;
      let previous: string | undefined;
      while ((open.at(-1)?.textColumn ?? 0) > mark.index + indent.length)
        previous = open.pop()?.digits;
      wouldRenumber ||= digits !== "" && digits !== String(previous ? +previous + 1 : +digits);
      open.push({ textColumn: mark.index + whole.length + 1, digits });
      isCode = false;
    }
    return isCode;
  });
  return codeLines.map((isCode) => ({ isCode, wouldRenumber }));
}

function protectWord(word: string): string {
  if (/[<\]]/.test(word)) return word;
  const address = /^https?:\/\/.*[^.,;:!?)*\r]/.exec(word)?.[0] ?? "";
  if (/\*|[/_]_/.test(address) && !/[^!-~]|[\\>]/.test(address))
    return `<${address}>${word.slice(address.length)}`;

  if (/__|_[@.][a-z]/.test(word) && !/[\\/]/.test(word)) return word.replaceAll("_", "\\_");

  // No escape has a letter after its backslash, so the author of such a word has escaped nothing.
  const isPath = /\\[\p{L}\d]/u.test(word.replaceAll("\\\\", ""));
  const text = isPath ? word.replace(/[\\_]/g, "\\$&") : word;
  return text.replace(/[a-z\d]\*+(?=\d)/gi, (product) => product.replaceAll("*", "\\*"));
}
