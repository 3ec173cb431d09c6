// The content of an article: that of a message, with headings, tables and pictures. Markup that the
// editor cannot show, such as HTML, stays as its source.

import { type Node, type NodeSpec, Schema } from "prosemirror-model";
import { parseWebAddress } from "../../../../ui/text/links";
import { writeTarget } from "../../../conversations/composer/editor/markdown";
import { schema as messageSchema, parseLink } from "../../../conversations/composer/editor/schema";

const { nodes, marks } = messageSchema;

export const isUploadedPicture = (address: string) => /^\/v1\/images\/\w+$/.test(address);

/** An article also links to a phone number, to another article and to a heading. */
function parseAddress(href: string) {
  return parseLink(href) || (/^(?:tel:)?[^:]+$/.test(href) && { href });
}

const picture: NodeSpec = {
  group: "inline",
  inline: true,
  draggable: true,
  attrs: { href: {}, alt: { default: "" }, title: { default: null } },
  parseDOM: [
    {
      tag: "img, [data-picture]",
      getAttrs(element) {
        const href = element.getAttribute("data-picture") ?? element.getAttribute("src") ?? "";
        const alt = element.getAttribute("alt") ?? "";
        return isUploadedPicture(href) || parseWebAddress(href) ? { href, alt } : false;
      },
    },
  ],
  // The help centre, too, shows the picture of another server as a link.
  toDOM: ({ attrs: { href, alt } }) =>
    isUploadedPicture(href)
      ? ["img", { "data-picture": href, alt, src: `.${href}` }]
      : ["u", { "data-picture": href, alt }, alt || href],
  toMarkdown: ({ attrs }: Node) =>
    `![${attrs.alt.replace(/[\\[\]`<]/g, "\\$&").replace(/\s+/g, " ")}](${writeTarget(attrs)})`,
};

const element = (tag: string): NodeSpec => ({ parseDOM: [{ tag }], toDOM: () => [tag, 0] });

export const schema = new Schema({
  nodes: {
    doc: nodes.doc.spec,
    paragraph: { ...element("p"), group: "block", content: "inline*" },
    heading: {
      group: "block",
      content: "inline*",
      defining: true,
      attrs: { level: { default: 2 } },
      parseDOM: [1, 2, 3, 4, 5, 6].map((level) => ({ tag: `h${level}`, attrs: { level } })),
      // The first level belongs to the title.
      toDOM: ({ attrs }) => [`h${Math.max(2, attrs.level)}`, 0],
    },
    quote: nodes.quote.spec,
    markupBlock: {
      ...nodes.codeBlock.spec,
      parseDOM: [{ tag: "pre[data-markup]", preserveWhitespace: "full" }],
      toDOM: () => ["pre", { "data-markup": "" }, 0],
    },
    codeBlock: { ...nodes.codeBlock.spec, defining: true, attrs: { language: { default: "" } } },
    bulletList: nodes.bulletList.spec,
    orderedList: nodes.orderedList.spec,
    listItem: nodes.listItem.spec,
    rule: { group: "block", parseDOM: [{ tag: "hr" }], toDOM: () => ["hr"] },
    table: { ...element("table"), group: "block", content: "row+", isolating: true },
    row: { ...element("tr"), content: "cell+" },
    cell: { ...element("td"), parseDOM: [{ tag: "td, th" }], content: "block+", isolating: true },
    text: { group: "inline" },
    picture,
    lineBreak: {
      group: "inline",
      inline: true,
      selectable: false,
      parseDOM: [{ tag: "br" }],
      toDOM: () => ["br"],
    },
    markup: {
      group: "inline",
      inline: true,
      attrs: { source: {} },
      parseDOM: [{ tag: "span[data-markup]", getAttrs: (span) => ({ source: span.textContent }) }],
      toDOM: ({ attrs }) => ["span", { "data-markup": "" }, attrs.source],
      toMarkdown: ({ attrs }: Node) => attrs.source,
    },
  },
  marks: {
    link: {
      ...marks.link.spec,
      attrs: { href: {}, title: { default: null } },
      parseAddress,
      parseDOM: [{ tag: "a", getAttrs: (link) => parseAddress(link.getAttribute("href") ?? "") }],
    },
    strong: marks.strong.spec,
    em: marks.em.spec,
    del: {
      parseDOM: [{ tag: 's, del, strike, span[style*="line-through"]' }],
      toDOM: () => ["del"],
    },
    code: marks.code.spec,
  },
});
