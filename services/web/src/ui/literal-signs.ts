// Escapes the signs that belong to a figure, a path or an address, which Markdown would take for
// formatting. `services/lib/core/src/l1_basics/messages/literal_signs.rs` has the same rules. Pure.

const ITEM_NUMBER = /^\d{1,9}(?=[.)](?:\s|$))/;
/** `- 3 EUR` is an amount, and `- 3 chairs` is an item of a list. */
const LEADING_SIGN = /^(?:(?:\+ |>)\d|[->] \d[\d.,]* ?[^\s\d.,].{0,2}\s*$)/;

export function protectLiteralSigns(markdown: string): string {
  const lines = markdown.split("\n");
  const fences = lines.map((line) => /```|~~~/.test(line));
  const firstFence = fences.indexOf(true);
  const lastFence = fences.lastIndexOf(true);
  const isInList = splitSections(lines).flatMap((section) =>
    Array<boolean>(section.length).fill(isCountingUp(section)),
  );

  const protect = (line: string, index: number) => {
    if (/^( {4}|\t)/.test(line) || (firstFence <= index && index <= lastFence)) return line;
    // Every second part is code.
    const parts = line
      .split("`")
      .map((part, nth) => (nth % 2 ? part : part.replace(/[^ ]+/g, protectWord)));
    const text = parts.join("`").replace(LEADING_SIGN, "\\$&");
    return isInList[index] ? text : text.replace(ITEM_NUMBER, "$&\\");
  };
  return lines.map(protect).join("\n");
}

/** For a real list or quote. A second space keeps its mark from being read as the sign of an amount. */
export function keepAsMarks(block: string): string {
  return block.replace(/^[->] .*/gm, (line) =>
    LEADING_SIGN.test(line) ? line.replace(" ", "  ") : line,
  );
}

/** A list ends only at a paragraph after an empty line. */
function splitSections(lines: string[]): string[][] {
  const sections: string[][] = [[]];
  for (const [index, line] of lines.entries()) {
    if (!lines[index - 1]?.trim() && /^\S/.test(line) && !ITEM_NUMBER.test(line)) sections.push([]);
    sections.at(-1)?.push(line);
  }
  return sections;
}

/** Whether a list would show the numbers as they were typed. */
function isCountingUp(lines: string[]): boolean {
  const numbers = lines.flatMap((line) => ITEM_NUMBER.exec(line)?.[0] ?? []);
  return numbers.every((typed, index) => typed === String(Number(numbers[0]) + index));
}

function protectWord(word: string): string {
  if (/[<\]]/.test(word)) return word;
  const address = /^https?:\/\/.*[^.,;:!?)*\r]/.exec(word)?.[0] ?? "";
  if (/\*|[/_]_/.test(address) && !/[^!-~]|[\\>]/.test(address))
    return `<${address}>${word.slice(address.length)}`;

  if (/_[@.][a-z]/.test(word) && !/[\\/]/.test(word)) return word.replaceAll("_", "\\_");

  // No escape has a letter after its backslash, so the author of such a word has escaped nothing.
  const isPath = /\\[\p{L}\d]/u.test(word.replaceAll("\\\\", ""));
  const text = isPath ? word.replace(/[\\_]/g, "\\$&") : word;
  return text.replace(/[a-z\d]\*+(?=\d)/gi, (product) => product.replaceAll("*", "\\*"));
}
