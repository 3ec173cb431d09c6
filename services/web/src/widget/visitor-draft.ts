// The visitor's unsent text with its files. It outlasts a reload, and all tabs share it. A customer's
// stored draft comes back only for that customer.

import type { Chat, Frontdesk } from "@frontdesk/client";
import { decodeJson } from "@frontdesk/client/decode";
import { decodeStoredFiles, FileContents } from "../ui/files/stored-files";
import { UploadList } from "../ui/files/uploads";
import type { SiteStorage } from "./site-storage";

const MAX_FILE_LIST_LENGTH = 1_000_000;

export class VisitorDraft {
  readonly uploads: UploadList;
  readonly #desk: Frontdesk;
  readonly #storage: SiteStorage;
  readonly #contents: FileContents;
  readonly #onChange: () => void;
  /** Empty for a visitor who is not signed in, and undefined until the shop has said who that is. */
  #owner: string | undefined;
  /** The conversation to which the files were uploaded. */
  #chatId = "";
  text = "";

  constructor(desk: Frontdesk, storage: SiteStorage, onChange: () => void) {
    this.#desk = desk;
    this.#storage = storage;
    this.#contents = new FileContents(storage.prefix);
    this.#onChange = onChange;
    this.uploads = new UploadList({
      contents: this.#contents,
      uploadFile: (file, options) =>
        desk.state.chat?.upload(file, options) ?? Promise.reject(new Error("no chat")),
      fileRules: () => desk.state.welcome,
      saveDraft: () => {
        this.#chatId = desk.state.chat?.id ?? "";
        this.#save();
      },
      onChange,
    });
  }

  setText(text: string): void {
    this.text = text;
    this.uploads.stopWaiting();
    this.#save();
  }

  /** Waits for the files. If one of them fails, the whole draft stays. */
  async send(): Promise<void> {
    const { uploads } = this;
    if (!uploads.isReady && !(await uploads.waitUntilReady())) return;

    const attachments = uploads.uploadedAttachments;
    this.#desk.state.chat?.send({ text: this.text.trim(), attachments });
    uploads.takeUploadedFiles();
    this.setText("");
  }

  clear(): void {
    this.uploads.showStoredFiles();
    this.setText("");
  }

  followOwner(owner: string): void {
    if (owner === this.#owner) return;
    if (this.#owner) this.clear();
    this.#owner = owner;

    const typed = this.text;
    if (!this.uploads.uploads[0] && [owner, ""].includes(this.#read().owner)) this.#restore();
    if (typed || this.text || this.uploads.uploads[0]) this.setText(typed || this.text);
  }

  /** A file belongs to one conversation, so another one needs a new upload. */
  followChat(chat: Chat | undefined): void {
    if (!chat || chat.id === this.#chatId) return;
    this.#chatId = chat.id;
    this.uploads.forgetUploads();
  }

  followOtherTab({ key, newValue, oldValue }: StorageEvent): void {
    const owner = new URLSearchParams(newValue ?? oldValue ?? "").get("owner");
    if (key === `${this.#storage.prefix}draft` && owner === this.#owner) this.#restore();
  }

  #restore(): void {
    const { text, files, chatId } = this.#read();
    this.text = text;
    this.#chatId = chatId;
    this.uploads.showStoredFiles(files);
    this.followChat(this.#desk.state.chat);
    this.#onChange();
  }

  #read() {
    const stored = new URLSearchParams(this.#storage.read("draft"));
    const read = (name: string) => stored.get(name) ?? "";
    const files = decodeJson(read("files"), decodeStoredFiles, MAX_FILE_LIST_LENGTH) ?? [];
    return { owner: read("owner"), text: read("text"), chatId: read("chat"), files };
  }

  #save(): void {
    this.#onChange();
    const { text } = this;
    const files = this.uploads.storedFiles;
    const storedFiles = this.#read().files;
    // A text that is typed before the owner is known joins the stored files in `followOwner`.
    if (this.#owner === undefined && storedFiles[0]) return;

    const stored = new URLSearchParams({
      owner: this.#owner ?? "",
      text,
      ...(files[0] && { chat: this.#chatId, files: JSON.stringify(files) }),
    });
    this.#contents.removeUnlisted(storedFiles, files);
    this.#storage.write("draft", text || files[0] ? `${stored}` : "");
  }
}
