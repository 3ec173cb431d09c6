// Reads the Markdown of a message into the tokens that it can show, all of whose links are safe.
// Everything else stays as it was typed. `services/lib/conversation/src/content/messages/markdown.rs` does the same.

import { Lexer, type MarkedToken, type Token } from "marked";
import { parseWebAddress } from "./links";
import { GUARD, guardUnusedSyntax, protectLiteralSigns } from "./literal-signs";
import { tokensToText } from "./markdown-to-text";

// The widget loads both with one request.
export { splitTextAtLinks } from "./link-finder";

/** The lexer's time grows with the square of the signs that find no partner. */
const MAX_MARKUP_LENGTH = 1_000;

/** Undefined for a text of nothing but marks, and for one whose markup would keep the page busy. */
export function lexMarkdown(text: string): Token[] | undefined {
  const source = protectLiteralSigns(text);
  const signs = source.replace(/\\./g, "").match(/[*_[>`]+|[-+] |\d[.)] /g) ?? [];
  if (signs.join("").length > MAX_MARKUP_LENGTH || !/[^-*>`\s]/.test(text)) return undefined;
  try {
    const tokens = Lexer.lex(guardUnusedSyntax(source), { gfm: false });
    return keepTypedWords(JSON.parse(JSON.stringify(tokens).replaceAll(GUARD, "")));
  } catch {
    return undefined;
  }
}

export function markdownToText(markdown: string): string {
  const tokens = lexMarkdown(markdown);
  return tokens ? tokensToText(tokens) : markdown;
}

const asText = (text: string): Token => ({ type: "text", raw: text, text });

function keepTypedWords(tokens: Token[]): Token[] {
  return (tokens as MarkedToken[]).flatMap((token): Token[] => {
    if (token.type === "list") keepTypedWords(token.items);
    if ("tokens" in token && token.tokens) token.tokens = keepTypedWords(token.tokens);
    // People begin their code on the line of the fence, where Markdown expects a language.
    if (token.type === "code" && token.lang) token.text = `${token.lang}\n${token.text}`;
    if (token.type !== "link" && token.type !== "image") return [token];

    const href = /^mailto:/.test(token.href) ? token.href : parseWebAddress(token.href);
    const isAddressInBrackets = /^<[^:]*>$/.test(token.raw);
    if (!href || !token.text || isAddressInBrackets) return [asText(token.raw)];
    const link = { ...token, type: "link", href };
    return token.title ? [link, asText(` "${token.title}"`)] : [link];
  });
}
