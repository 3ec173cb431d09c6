// Files that will be attached to a message. Each is uploaded as soon as it is chosen.

import { type Attachment, HttpError } from "@frontdesk/client";

export const MAX_UPLOADS = 10;

export interface Upload {
  id: number;
  name: string;
  state: "uploading" | "done" | "failed";
  attachment?: Attachment;
  /**
   * Why the upload failed: the file is too large, its type is not accepted, or a temporary error.
   */
  error?: "too-large" | "type-refused" | "failed";
}

export class UploadList {
  readonly #uploadFile: (file: File) => Promise<Attachment>;
  readonly #onChange: () => void;
  #lastId = 0;
  uploads: Upload[] = [];

  constructor(uploadFile: (file: File) => Promise<Attachment>, onChange: () => void) {
    this.#uploadFile = uploadFile;
    this.#onChange = onChange;
  }

  get isUploading(): boolean {
    return this.uploads.some((upload) => upload.state === "uploading");
  }

  get uploadedAttachments(): Attachment[] {
    return this.uploads.flatMap((upload) => upload.attachment ?? []);
  }

  addFiles(files: Iterable<File>): void {
    for (const file of files) {
      if (this.uploads.length >= MAX_UPLOADS) return;
      void this.#startUpload(file);
    }
  }

  removeUpload(id: number): void {
    this.uploads = this.uploads.filter((upload) => upload.id !== id);
    this.#onChange();
  }

  removeAllUploads(): void {
    this.uploads = [];
    this.#onChange();
  }

  async #startUpload(file: File): Promise<void> {
    this.#lastId += 1;
    const upload: Upload = { id: this.#lastId, name: file.name, state: "uploading" };
    this.uploads = [...this.uploads, upload];
    this.#onChange();
    try {
      upload.attachment = await this.#uploadFile(file);
      upload.state = "done";
    } catch (error) {
      upload.state = "failed";
      upload.error = classifyUploadError(error);
    }
    this.#onChange();
  }
}

function classifyUploadError(error: unknown): NonNullable<Upload["error"]> {
  const status = error instanceof HttpError ? error.status : 0;
  if (status === 413) return "too-large";
  return status === 415 ? "type-refused" : "failed";
}
