// Prepares pasted HTML for the schema, and hands on the pictures that come with it.

import { Plugin } from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import { type ArticlePictures, parseHtml } from "./article-pictures";

const MAX_SPANNED_COLUMNS = 50;

export function createPastePlugin(pictures: ArticlePictures): Plugin {
  const takeFiles = (view: EditorView, data: DataTransfer | null) => {
    const files = [...(data?.files ?? [])];
    pictures.addPictures(view, files);
    return files.length > 0;
  };
  return new Plugin({
    props: {
      transformPastedHTML(html) {
        if (!/mso-list|(?:col|row)span|<caption/i.test(html)) return html;
        const body = parseHtml(html);
        convertWordLists(body);
        body.querySelectorAll("table").forEach(simplifyTable);
        return body.innerHTML;
      },
      handleDrop: (view, { dataTransfer }) => !view.dragging && takeFiles(view, dataTransfer),
      handlePaste(view, { clipboardData }) {
        // A word processor copies a picture of the text along with it.
        if (!clipboardData?.getData("text") && takeFiles(view, clipboardData)) return true;
        const html = clipboardData?.getData("text/html") ?? "";
        const hasPictures = /<img/i.test(html);
        if (hasPictures) pictures.addPastedText(view, html);
        return hasPictures;
      },
    },
  });
}

/** Word writes each item as a paragraph, with its bullet as text. */
function convertWordLists(body: HTMLElement) {
  const create = (tag: string) => body.ownerDocument.createElement(tag);
  let open: HTMLElement[] = [];
  for (const paragraph of body.querySelectorAll('p[style*="mso-list"]')) {
    const bullet = paragraph.querySelector('[style*="Ignore"]');
    if (!bullet) continue;
    bullet.remove();

    const level = Number(/level([1-9])/.exec(paragraph.getAttribute("style") ?? "")?.[1] ?? 1);
    const tag = /\w[.)]/.test(bullet.textContent) ? "ol" : "ul";
    open = paragraph.previousElementSibling === open[0] ? open.slice(0, level) : [];
    if (open[level - 1]?.localName !== tag) {
      const list = create(tag);
      open = [...open.slice(0, level - 1), list];
      paragraph.before(list);
      open.at(-2)?.lastElementChild?.append(list);
    }
    open.at(-1)?.appendChild(create("li")).append(paragraph);
  }
}

/** Markdown has no captions and no merged cells. Empty cells keep each value in its column. */
function simplifyTable(table: HTMLTableElement) {
  table.before(...(table.caption?.childNodes ?? []));
  const coveredRows: number[] = [];
  for (const row of table.rows) {
    for (let column = 0; column < row.cells.length; column++) {
      const { colSpan = 1, rowSpan = 1 } = row.cells[column] ?? {};
      if (coveredRows[column]) row.insertCell(column);
      else
        for (let next = 0; next < Math.min(colSpan, MAX_SPANNED_COLUMNS); next++)
          coveredRows[column + next] = rowSpan;
    }
    for (const [column, count] of coveredRows.entries())
      coveredRows[column] = Math.max(0, count - 1);
  }
}
