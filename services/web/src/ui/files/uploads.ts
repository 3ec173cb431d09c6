// The files of a draft. Each is uploaded as soon as it is chosen, and stays in the list until it is
// sent or the person removes it. Those that do not fit into the message go with the next one.
//
// A draft may leave only while `isReady`. Otherwise its sender calls `waitUntilReady`, which also
// uploads again what a reload has interrupted, or what the server may have deleted meanwhile.

import { type Attachment, HttpError, type UploadOptions } from "@frontdesk/client";
import { createRandomId } from "@frontdesk/client/staff";
import type { FileContents, StoredFile } from "./stored-files";

/** For one message. */
export const MAX_UPLOADS = 10;
/** The server keeps an unsent file for an hour. The other half is left for sending the message. */
const MAX_UPLOAD_AGE_MS = 30 * 60_000;

export interface Upload extends StoredFile {
  /** Absent for a stored file until it has to be uploaded again. */
  content?: File | undefined;
  state: "waiting" | "uploading" | "done" | "failed";
  /** The share that was sent, 0 to 1. */
  progress?: number;
  /** Why the upload failed. Only after "failed" can another attempt help. */
  error?: "too-large" | "type-rejected" | "missing" | "failed" | undefined;
  cancellation?: AbortController;
}

/** The site's rules for files, from the server's Welcome. */
export interface FileRules {
  /** Lower case, without the dot. Empty means every kind. */
  fileExtensions?: readonly string[] | undefined;
  maxFileBytes?: number | undefined;
}

/** The draft to which the files belong. */
export interface UploadHost {
  contents: FileContents;
  uploadFile(file: File, options: UploadOptions): Promise<Attachment>;
  fileRules?(): FileRules | undefined;
  /** The person has added or removed a file, or an upload is complete. */
  saveDraft(): void;
  onChange(): void;
}

export class UploadList {
  readonly #host: UploadHost;
  #endWait: ((isReady: boolean) => void) | undefined;
  uploads: Upload[] = [];

  constructor(host: UploadHost) {
    this.#host = host;
  }

  get rules(): FileRules | undefined {
    return this.#host.fileRules?.();
  }

  /** The files that do not fit into this message. */
  get surplus(): Upload[] {
    return this.uploads.slice(MAX_UPLOADS);
  }

  get #ofMessage(): Upload[] {
    return this.uploads.slice(0, MAX_UPLOADS);
  }

  get uploadedAttachments(): Attachment[] {
    return this.#ofMessage.flatMap((upload) => upload.attachment ?? []);
  }

  get isReady(): boolean {
    return this.#ofMessage.every((upload) => upload.state === "done" && !isTooOld(upload));
  }

  /** The person must decide what becomes of that file before the draft can leave. */
  get hasFailure(): boolean {
    return this.#ofMessage.some((upload) => upload.error);
  }

  get isAwaited(): boolean {
    return this.#endWait !== undefined;
  }

  get storedFiles(): StoredFile[] {
    return this.uploads.map(toStoredFile);
  }

  addFiles(files: Iterable<File>): void {
    for (const content of files) {
      const key = createRandomId();
      this.uploads.push({ key, name: content.name, size: content.size, content, state: "waiting" });
      if (!this.#findBrokenRule(content)) this.#host.contents.saveContent(key, content);
      this.#handleEdit();
    }
  }

  removeUpload(upload: Upload): void {
    upload.cancellation?.abort();
    this.uploads = this.uploads.filter((other) => other !== upload);
    this.#handleEdit();
  }

  #handleEdit(): void {
    this.stopWaiting();
    this.#host.saveDraft();
    this.#advance();
  }

  /** Replaces the list. It starts no upload, because another tab may be at work on the same file. */
  showStoredFiles(files: readonly StoredFile[] = []): void {
    const before = this.uploads;
    this.uploads = files.map((file) => {
      const own = before.find(({ key }) => key === file.key);
      if (own && own.attachment?.id === file.attachment?.id) return own;
      return { ...file, content: own?.content, state: file.attachment ? "done" : "waiting" };
    });
    for (const upload of before) if (!this.uploads.includes(upload)) upload.cancellation?.abort();
    this.stopWaiting();
  }

  /** Removes the uploaded files of the message, so that those which did not fit move up. */
  takeUploadedFiles(): StoredFile[] {
    const taken = this.#ofMessage.filter(({ state }) => state === "done");
    this.uploads = this.uploads.filter((upload) => !taken.includes(upload));
    this.#advance();
    return taken.map(toStoredFile);
  }

  /** Keeps the files, but each has to be uploaded again. */
  forgetUploads(): void {
    for (const upload of this.uploads) upload.cancellation?.abort();
    this.uploads = this.uploads.map(({ key, name, size, content }) => ({
      key,
      name,
      size,
      content,
      state: "waiting",
    }));
    this.stopWaiting();
  }

  /** Continues after a reload or a lost connection. */
  resumeUploads(): void {
    for (const upload of this.uploads) if (upload.error === "failed") upload.state = "waiting";
    if (this.uploads.length > 0) this.#advance();
  }

  /** Gives false if an upload fails, or after `stopWaiting`. Only the latest caller can get true. */
  waitUntilReady(): Promise<boolean> {
    this.stopWaiting();
    for (const upload of this.uploads) {
      if (upload.state === "done" && isTooOld(upload)) upload.state = "waiting";
    }
    return new Promise((resolve) => {
      this.#endWait = resolve;
      this.#advance();
    });
  }

  /** An edit calls this, because the person has not asked to send the draft as it is now. */
  stopWaiting(isReady = false): void {
    this.#endWait?.(isReady);
    this.#endWait = undefined;
  }

  #advance(): void {
    for (const upload of this.#ofMessage) if (upload.state === "waiting") void this.#upload(upload);

    const isDone = this.#ofMessage.every(({ state }) => state === "done");
    if (isDone || this.hasFailure) this.stopWaiting(isDone);
    this.#host.onChange();
  }

  async #upload(upload: Upload): Promise<void> {
    const host = this.#host;
    const uploadedAtMs = Date.now();
    const cancellation = new AbortController();
    const { signal } = cancellation;
    const onProgress = (share: number) => {
      upload.progress = share;
      host.onChange();
    };
    Object.assign(upload, { state: "uploading", progress: 0, error: undefined, cancellation });

    const content = upload.content ?? (await host.contents.loadContent(upload.key));
    upload.content = content;
    upload.error = this.#findBrokenRule(upload) ?? (content ? undefined : "missing");
    try {
      if (content && !upload.error && !signal.aborted) {
        const attachment = await host.uploadFile(content, { onProgress, signal });
        Object.assign(upload, { attachment, uploadedAtMs });
      }
    } catch (error) {
      upload.error = classifyUploadError(error);
    }
    if (signal.aborted) return;

    upload.state = upload.error ? "failed" : "done";
    if (!upload.error) host.saveDraft();
    this.#advance();
  }

  /** Spares the person an upload that the server would reject. */
  #findBrokenRule({ name, size = 0 }: Pick<StoredFile, "name" | "size">): Upload["error"] {
    const { maxFileBytes, fileExtensions = [] } = this.rules ?? {};
    if (maxFileBytes && size > maxFileBytes) return "too-large";

    const hasExtension = (end: string) => name.toLowerCase().endsWith(`.${end}`);
    const isAccepted = fileExtensions.length === 0 || fileExtensions.some(hasExtension);
    return isAccepted ? undefined : "type-rejected";
  }
}

function isTooOld({ uploadedAtMs = Date.now() }: Upload): boolean {
  return Date.now() - uploadedAtMs > MAX_UPLOAD_AGE_MS;
}

function toStoredFile({ key, name, size, attachment, uploadedAtMs }: Upload): StoredFile {
  return { key, name, size, attachment, uploadedAtMs };
}

function classifyUploadError(error: unknown): NonNullable<Upload["error"]> {
  const status = error instanceof HttpError ? error.status : 0;
  if (status === 413) return "too-large";
  return status === 415 ? "type-rejected" : "failed";
}
