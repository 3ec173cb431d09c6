// The content that the editor can hold: the Markdown that every channel shows. Pasted HTML keeps
// only what these rules name. A paragraph is one line, because a message's line breaks stay.

import { Schema } from "prosemirror-model";
import { bulletList, listItem, orderedList } from "prosemirror-schema-list";
import { parseWebAddress } from "../../../../ui/text/links";

/** The attributes of a link; false unless it leads to the web or to a mailbox. */
export function parseLink(address: string): { href: string } | false {
  const href = /^mailto:[^\s<>]+$/.test(address) ? address : parseWebAddress(address);
  return href !== undefined && { href };
}

/** Markdown numbers an item with at most nine digits, and without a sign. */
function parseListStart(start: string): { order: number } {
  return { order: /^\d{1,8}$/.test(start) ? Number(start) : 1 };
}

/** The schema of messages, or one that extends it. */
export type EditorSchema = typeof schema;

export const schema = new Schema({
  nodes: {
    doc: { content: "block+" },
    paragraph: {
      group: "block",
      content: "text*",
      parseDOM: [{ tag: "p, h1, h2, h3, h4, h5, h6, td, th" }, { tag: "br", closeParent: true }],
      toDOM: () => ["p", 0],
    },
    quote: {
      group: "block",
      content: "block+",
      defining: true,
      parseDOM: [{ tag: "blockquote" }],
      toDOM: () => ["blockquote", 0],
    },
    codeBlock: {
      group: "block",
      content: "text*",
      marks: "",
      code: true,
      parseDOM: [{ tag: "pre", preserveWhitespace: "full" }],
      toDOM: () => ["pre", 0],
    },
    bulletList: { ...bulletList, group: "block", content: "listItem+" },
    orderedList: {
      ...orderedList,
      group: "block",
      content: "listItem+",
      parseDOM: [
        { tag: "ol", getAttrs: (list) => parseListStart(list.getAttribute("start") ?? "") },
      ],
    },
    listItem: { ...listItem, content: "paragraph block*" },
    text: {},
  },
  marks: {
    link: {
      attrs: { href: {} },
      inclusive: false,
      parseAddress: parseLink,
      parseDOM: [{ tag: "a", getAttrs: (link) => parseLink(link.getAttribute("href") ?? "") }],
      toDOM: ({ attrs: { href } }) => ["a", { href, title: href }],
    },
    strong: {
      // Google Docs puts all that is copied into a `b` of normal weight.
      parseDOM: [
        { tag: 'strong, b:not([style*="weight:normal"])' },
        {
          tag: 'span:is([style*="weight:700"], [style*="weight: 700"], [style*="bold"])',
          consuming: false,
        },
      ],
      toDOM: () => ["strong"],
    },
    em: {
      parseDOM: [{ tag: 'em, i, span[style*="italic"]', consuming: false }],
      toDOM: () => ["em"],
    },
    code: { code: true, parseDOM: [{ tag: "code" }], toDOM: () => ["code"] },
  },
});
