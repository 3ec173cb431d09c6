// Turns the Markdown of a message into plain text, as `markdown_to_text` does on the server. Pure.

import type { MarkedToken, Token } from "marked";

/** Lists and quotes keep their marks, and a link's address follows its text. */
export function tokensToText(tokens: Token[]): string {
  return (tokens as MarkedToken[]).map(tokenToText).join("").trimEnd();
}

function tokenToText(token: MarkedToken): string {
  switch (token.type) {
    case "space":
    case "br":
      return "\n";
    case "paragraph":
      return `${tokensToText(token.tokens)}\n`;
    case "code":
      return `${token.text}\n`;
    case "codespan":
    case "escape":
      return token.text;
    case "strong":
      return tokensToText(token.tokens);
    // Single asterisks stay, because `a*b*c` must not become `abc`.
    case "em":
      return `*${tokensToText(token.tokens)}*`;
    case "link": {
      const label = tokensToText(token.tokens);
      return token.raw.startsWith("<") ? label : `${label} (${token.href})`;
    }
    case "blockquote":
      return `> ${tokensToText(token.tokens).replaceAll("\n", "\n> ")}\n`;
    case "list": {
      const items = token.items.map((item, index) => {
        const mark = token.ordered ? `${Number(token.start) + index}.` : "-";
        return `${mark} ${tokensToText(item.tokens).replaceAll("\n", "\n  ")}\n`;
      });
      return items.join("");
    }
    // Only the text of a list's item has tokens of its own.
    case "text":
      return token.tokens ? `${tokensToText(token.tokens)}\n` : token.text;
    default:
      return token.raw;
  }
}
