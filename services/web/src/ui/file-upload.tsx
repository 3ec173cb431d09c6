// Common parts of the text fields: choosing files, and the list of files to send.

import { useRef } from "preact/hooks";
import { IconButton } from "./buttons";
import { AttachIcon, CloseIcon, FileIcon } from "./icons";
import type { Upload, UploadList } from "./uploads";

interface FilePickerProps {
  label: string;
  addFiles(files: FileList | null): void;
}

export function FilePicker({ label, addFiles }: FilePickerProps) {
  const fileInput = useRef<HTMLInputElement>(null);
  return (
    <>
      <IconButton Icon={AttachIcon} label={label} onClick={() => fileInput.current?.click()} />
      <input
        ref={fileInput}
        type="file"
        multiple
        hidden
        aria-label={label}
        onChange={(event) => {
          addFiles(event.currentTarget.files);
          event.currentTarget.value = "";
        }}
      />
    </>
  );
}

export interface UploadTexts {
  removeLabel(name: string): string;
  errorTexts: Record<NonNullable<Upload["error"]>, string>;
  retryText: string;
  uploadingText: string;
}

export function UploadListView({ uploads, texts }: { uploads: UploadList; texts: UploadTexts }) {
  if (uploads.uploads.length === 0) return null;
  return (
    <ul class="upload-list">
      {uploads.uploads.map((upload) => (
        <UploadListItem key={upload.id} upload={upload} uploads={uploads} texts={texts} />
      ))}
    </ul>
  );
}

interface UploadListItemProps {
  upload: Upload;
  uploads: UploadList;
  texts: UploadTexts;
}

function UploadListItem({ upload, uploads, texts }: UploadListItemProps) {
  const { file, state, error, progress } = upload;
  return (
    <li class="upload-item" data-state={state}>
      <FileIcon />
      <span class="file-name truncated" dir="auto">
        {file.name}
      </span>
      {state === "uploading" && (
        <progress aria-label={texts.uploadingText} {...(progress > 0 && { value: progress })} />
      )}
      {error && (
        <span class="error-text" role="alert">
          {texts.errorTexts[error]}
        </span>
      )}
      {error === "failed" && (
        <button type="button" class="link-button" onClick={() => uploads.startUpload(upload)}>
          {texts.retryText}
        </button>
      )}
      <button
        type="button"
        class="icon-button"
        aria-label={texts.removeLabel(file.name)}
        onClick={() => uploads.removeUpload(upload)}
      >
        <CloseIcon />
      </button>
    </li>
  );
}
