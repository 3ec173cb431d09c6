// Prepares pasted HTML for the schema, and uploads the pictures that come with it.

import { Plugin } from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import { shrinkPicture } from "../../../ui/shrink-picture";
import type { StaffStore } from "../../store/staff-store";
import { t } from "../texts";
import { schema } from "./schema";

const LONGEST_PICTURE_SIDE = 1_600;
const MAX_SPANNED_COLUMNS = 50;

/** Such a document loads nothing, and runs no script. */
const parseHtml = (html: string) => new DOMParser().parseFromString(html, "text/html").body;

export function createPastePlugin(store: StaffStore): Plugin {
  const takeFiles = (view: EditorView, data: DataTransfer | null) => {
    const files = [...(data?.files ?? [])];
    void insertPictures(store, view, files);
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
        if (hasPictures) void pasteWithPictures(store, view, parseHtml(html));
        return hasPictures;
      },
    },
  });
}

export async function insertPictures(store: StaffStore, view: EditorView, files: File[]) {
  for (const file of files) {
    await store.attempt(async () => {
      const href = await uploadPicture(store, file);
      if (!href || view.isDestroyed) return;
      view.dispatch(view.state.tr.replaceSelectionWith(schema.nodes.picture.create({ href })));
      view.focus();
    });
  }
}

async function uploadPicture(store: StaffStore, file: File): Promise<string | undefined> {
  const content = await shrinkPicture(file, LONGEST_PICTURE_SIDE);
  if (!content) store.showToast(t("noPicture"));
  return content && `/v1/images/${(await store.call("UploadImage", { content })).imageId}`;
}

async function pasteWithPictures(store: StaffStore, view: EditorView, body: HTMLElement) {
  for (const picture of body.querySelectorAll<HTMLImageElement>("img:not([data-picture])")) {
    const [, type = "", base64] = /^data:(.*?);base64,(.*)/s.exec(picture.src) ?? [];
    if (!base64) {
      picture.alt ||= picture.src;
      store.showToast(t("foreignPictures"));
      continue;
    }
    await store.attempt(async () => {
      const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
      picture.src = (await uploadPicture(store, new File([bytes], "", { type }))) ?? "";
    });
  }
  if (!view.isDestroyed) view.pasteHTML(body.innerHTML);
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
