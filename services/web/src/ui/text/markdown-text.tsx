// Shows a message: a visitor's as plain text, all others as Markdown. Elements come only from the
// tokens below, never from HTML. `services/lib/conversation/src/content/messages/markdown.rs` has the same subset.

import type { Participant } from "@frontdesk/client";
import type { MarkedToken, Token } from "marked";
import { type ComponentChildren, h } from "preact";
import { useMemo } from "preact/hooks";
import { LinkedText, linkAddresses, outerLink } from "./linked-text";
import { useTextParsers } from "./use-text-parsers";

const MAY_HAVE_MARKUP = /[*_`[\\>]|^ *(?:-|\d+\.) /m;
const TAGS: Record<string, string> = { paragraph: "p", list_item: "li" };

export function MessageText({ text, by }: { text: string; by: Participant }) {
  const isMarkdown = by.kind !== "PARTICIPANT_KIND_VISITOR" && MAY_HAVE_MARKUP.test(text);
  return isMarkdown ? <MarkdownText text={text} /> : <LinkedText text={text} />;
}

/** The hidden source keeps the place while the lexer loads. It shows if the lexer fails. */
function MarkdownText({ text }: { text: string }) {
  const { parsers, isSettled } = useTextParsers();
  const content = useMemo(() => {
    const tokens = parsers?.lexMarkdown(text);
    return tokens && showTokens(tokens);
  }, [text, parsers]);
  return (
    <div class="message-text" dir="auto" aria-busy={!isSettled}>
      {content ?? linkAddresses(text)}
    </div>
  );
}

function showTokens(tokens: Token[], isInLink = false): ComponentChildren {
  return (tokens as MarkedToken[]).map((token) => {
    switch (token.type) {
      case "space":
        return null;
      case "br":
        return h("br", null);
      case "code":
      case "codespan":
        return h(token.type === "code" ? "pre" : "code", null, token.text);
      case "list":
        return h(token.ordered ? "ol" : "ul", { start: +token.start }, showTokens(token.items));
      case "link":
        return outerLink(token.href, showTokens(token.tokens, true), "auto");
      case "paragraph":
      case "list_item":
      case "blockquote":
      case "strong":
      case "em":
        return h(TAGS[token.type] ?? token.type, null, showTokens(token.tokens, isInLink));
      case "text":
        if (token.tokens) return showTokens(token.tokens, isInLink);
        return isInLink ? token.text : linkAddresses(token.text);
      default:
        return token.type === "escape" ? token.text : token.raw;
    }
  });
}
