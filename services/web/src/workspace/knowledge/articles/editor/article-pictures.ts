// Uploads the pictures of an article, and then puts them into its text. Until then they are the files
// of a draft: they outlast a reload, a failed one stays in the list, and saving waits for them.

import { HttpError } from "@frontdesk/client/api";
import { DOMParser as SchemaParser } from "prosemirror-model";
import type { EditorView } from "prosemirror-view";
import {
  readStoredJson,
  readStoredText,
  removeStoredKey,
  writeStoredText,
} from "../../../../ui/browser-storage";
import { shrinkPicture } from "../../../../ui/files/shrink-picture";
import { decodeStoredFiles } from "../../../../ui/files/stored-files";
import { UploadList } from "../../../../ui/files/uploads";
import type { StaffStore } from "../../../store/staff-store";
import { t } from "../texts";
import { writeArticle } from "./markdown";
import { schema } from "./schema";

const LONGEST_PICTURE_SIDE = 1_600;
const HTTP_UNSUPPORTED_TYPE = 415;
/** A pasted text with pictures waits as one file, so that each picture keeps its place in it. */
const PASTED_TEXT_TYPE = "application/x-frontdesk-pasted-text";

/** Such a document loads nothing, and runs no script. */
export const parseHtml = (html: string) => new DOMParser().parseFromString(html, "text/html").body;

export interface PictureHost {
  /** The language that is shown. */
  language: string | undefined;
  /** For a picture whose field is gone, as after a reload. */
  appendToBody(language: string | undefined, markdown: string): void;
  onChange(): void;
}

export class ArticlePictures {
  readonly uploads: UploadList;
  readonly #store: StaffStore;
  readonly #host: { current: PictureHost };
  readonly #places = new WeakMap<File, { view: EditorView; language: string | undefined }>();
  #storageKey: string;
  /** One upload runs at a time, so that the pictures keep their order. */
  #lastUpload: Promise<unknown> = Promise.resolve();
  /** The text changes for a picture, and not by the person's hand. */
  isInserting = false;

  constructor(store: StaffStore, storageKey: string, host: { current: PictureHost }) {
    const contents = store.drafts.pictureContents;
    const readStored = () =>
      readStoredJson("sessionStorage", this.#storageKey, decodeStoredFiles) ?? [];
    this.#storageKey = storageKey;
    this.#store = store;
    this.#host = host;
    this.uploads = new UploadList({
      contents,
      uploadFile: async (file, { signal }) => {
        const upload = () => this.#uploadAndInsert(file, signal);
        this.#lastUpload = this.#lastUpload.then(upload, upload);
        await this.#lastUpload;
        return { id: file.name };
      },
      saveDraft: () => {
        this.uploads.takeUploadedFiles();
        const files = this.uploads.storedFiles;
        contents.removeUnlisted(readStored(), files);
        writeStoredText("sessionStorage", this.#storageKey, files[0] ? JSON.stringify(files) : "");
      },
      onChange: () => host.current.onChange(),
    });
    this.uploads.showStoredFiles(readStored());
  }

  moveTo(storageKey: string): void {
    writeStoredText(
      "sessionStorage",
      storageKey,
      readStoredText("sessionStorage", this.#storageKey),
    );
    removeStoredKey("sessionStorage", this.#storageKey);
    this.#storageKey = storageKey;
  }

  addPictures(view: EditorView, files: File[]): void {
    for (const file of files)
      this.#places.set(file, { view, language: this.#host.current.language });
    this.uploads.addFiles(files);
  }

  addPastedText(view: EditorView, html: string): void {
    this.addPictures(view, [new File([html], t("pastedText"), { type: PASTED_TEXT_TYPE })]);
  }

  async #uploadAndInsert(file: File, signal: AbortSignal | undefined): Promise<void> {
    const isText = file.type === PASTED_TEXT_TYPE;
    const body = isText
      ? await this.#uploadPicturesOfText(await file.text())
      : parseHtml(`<img src="${await this.#uploadPicture(file)}">`);
    if (signal?.aborted) return;

    const content = SchemaParser.fromSchema(schema).parse(body);
    const picture = content.firstChild?.firstChild;
    const { view, language } = this.#places.get(file) ?? { ...this.#host.current, view: undefined };
    this.isInserting = true;
    if (!view || view.isDestroyed) this.#host.current.appendToBody(language, writeArticle(content));
    else if (isText) view.pasteHTML(body.innerHTML);
    else if (picture) view.dispatch(view.state.tr.replaceSelectionWith(picture));
    this.isInserting = false;
  }

  async #uploadPicture(file: File): Promise<string> {
    const content = await shrinkPicture(file, LONGEST_PICTURE_SIDE);
    if (!content) throw new HttpError(HTTP_UNSUPPORTED_TYPE);
    return `/v1/images/${(await this.#store.call("UploadImage", { content })).imageId}`;
  }

  async #uploadPicturesOfText(html: string): Promise<HTMLElement> {
    const body = parseHtml(html);
    for (const picture of body.querySelectorAll<HTMLImageElement>("img:not([data-picture])")) {
      const [, type = "", base64] = /^data:(.*?);base64,(.*)/s.exec(picture.src) ?? [];
      const file = base64 && decodeFile(base64, type);
      const address = file && (await this.#uploadPicture(file).catch(ignoreUnreadablePicture));
      // A picture that can never be uploaded must not keep the text from being pasted.
      if (!address) this.#store.showToast(t("foreignPictures"));
      if (base64) picture.src = address || "";
      else picture.alt ||= picture.src;
    }
    return body;
  }
}

function decodeFile(base64: string, type: string): File | undefined {
  try {
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    return new File([bytes], "", { type });
  } catch {
    return undefined;
  }
}

function ignoreUnreadablePicture(error: unknown): undefined {
  if (!(error instanceof HttpError && error.status === HTTP_UNSUPPORTED_TYPE)) throw error;
}
