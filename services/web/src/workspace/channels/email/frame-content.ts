// Loads the sanitised HTML of an email, and puts it into a sandboxed page. It must never become a part
// of the workspace's own document.

import type { Attachment } from "@frontdesk/client";
import { MAX_SHOWN_PIXELS, PICTURE_TYPES } from "../../../ui/files/attachment-view";
import pageStyle from "./frame-content.css?inline";

/** The folded text is found by so many of its first letters. */
const COMPARED_LETTERS = 32;

export interface FrameContent {
  html: string;
  /** The object URL for each `cid:` address. */
  pictures: Map<string, string>;
}

export interface FrameView {
  /** The end of the email that stays hidden. */
  folded: string;
  showsRemotePictures: boolean;
}

/** Downloads one file at a time, because a person may have only a few downloads at once. */
export async function loadFrameContent(
  htmlId: string,
  attachments: readonly Attachment[],
  download: (id: string) => Promise<Blob>,
): Promise<FrameContent> {
  const html = await (await download(htmlId)).text();
  const pictures = new Map<string, string>();
  let pixels = 0;
  for (const { id, mediaType = "" } of attachments) {
    if (!PICTURE_TYPES.has(mediaType) || !html.includes(id)) continue;
    const blob = await download(id).catch(() => undefined);
    if (!blob) continue;

    const url = URL.createObjectURL(blob);
    pixels += await countPixels(url);
    if (pixels <= MAX_SHOWN_PIXELS) pictures.set(`cid:${id}`, url);
    else URL.revokeObjectURL(url);
  }
  return { html, pictures };
}

function countPixels(url: string): Promise<number> {
  return new Promise((resolve) => {
    const probe = new Image();
    probe.onload = () => resolve(probe.width * probe.height);
    probe.onerror = () => resolve(0);
    probe.src = url;
  });
}

/** Returns whether remote pictures are held back. */
export function fillFrame(page: Document, content: FrameContent, view: FrameView): boolean {
  // The content of a template loads nothing.
  const template = page.createElement("template");
  template.innerHTML = content.html;
  removeFoldedEnd(template.content, view.folded);

  let holdsPicturesBack = false;
  for (const image of template.content.querySelectorAll("img")) {
    const source =
      image
        .getAttribute("src")
        ?.trim()
        .replace(/^https?:/i, "https:") ?? "";
    const isRemote = source.startsWith("https:");
    const url = isRemote && view.showsRemotePictures ? source : content.pictures.get(source);
    if (url) image.src = url;
    else image.replaceWith(image.alt);
    holdsPicturesBack ||= isRemote && !url;
  }
  // The words of a link can pretend another address.
  for (const link of template.content.querySelectorAll("a")) link.title = link.href;

  page.head.replaceChildren(Object.assign(page.createElement("style"), { textContent: pageStyle }));
  page.body.dir = "auto";
  page.body.replaceChildren(template.content);
  return holdsPicturesBack;
}

const lettersOf = (text: string) => text.replace(/[^\p{L}\d]/gu, "");

/** Removes nothing unless an element begins with the folded text. */
function removeFoldedEnd(root: DocumentFragment, folded: string): void {
  const wanted = lettersOf(folded.replace(/<(http|mailto)[^<>]*>/g, "")).slice(0, COMPARED_LETTERS);
  if (!wanted) return;

  const walker = root.ownerDocument.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  const nodeAt = new Map<number, Node>();
  let letters = "";
  while (walker.nextNode()) {
    nodeAt.set(letters.length, walker.currentNode);
    letters += lettersOf(walker.currentNode.textContent ?? "");
  }

  // A short signature may also be a word of the message.
  const start =
    wanted.length < COMPARED_LETTERS ? letters.lastIndexOf(wanted) : letters.indexOf(wanted);
  const first = start > 0 && nodeAt.get(start);
  if (!first) return;

  const range = root.ownerDocument.createRange();
  range.selectNodeContents(root);
  range.setStartBefore(first);
  range.deleteContents();
}
