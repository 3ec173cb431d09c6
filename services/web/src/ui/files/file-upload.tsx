// Common parts of the text fields: choosing files, and the list of files to send.

import { FileIcon, PaperclipIcon, XIcon } from "lucide-preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { IconButton } from "../buttons";
import type { Upload, UploadList } from "./uploads";

interface FilePickerProps {
  label: string;
  addFiles(files: FileList | null): void;
}

export function FilePicker({ label, addFiles }: FilePickerProps) {
  const fileInput = useRef<HTMLInputElement>(null);
  return (
    <>
      <IconButton Icon={PaperclipIcon} label={label} onClick={() => fileInput.current?.click()} />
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
  limitText(bytes: number): string;
  /** For the files that do not fit into the message. */
  surplusText: string;
  retryText: string;
  uploadingText: string;
}

export function UploadListView(props: Omit<UploadListItemProps, "upload">) {
  const { uploads } = props;
  // Each connection brings the rules anew, and may make a failed upload work.
  useEffect(() => uploads.resumeUploads(), [uploads, uploads.rules]);
  if (uploads.uploads.length === 0) return null;
  const [firstSurplus] = uploads.surplus;
  return (
    <ul class="upload-list">
      {uploads.uploads.flatMap((upload) => [
        upload === firstSurplus && (
          <li key="surplus" class="upload-surplus">
            <span class="error-text" role="alert">
              {props.texts.surplusText}
            </span>
          </li>
        ),
        <UploadListItem key={upload.key} upload={upload} {...props} />,
      ])}
    </ul>
  );
}

interface UploadListItemProps {
  upload: Upload;
  uploads: UploadList;
  texts: UploadTexts;
  showsPictures?: boolean;
}

function PicturePreview({ file }: { file: File }) {
  const [url] = useState(() => URL.createObjectURL(file));
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  return <img src={url} alt="" />;
}

function UploadListItem({ upload, uploads, texts, showsPictures }: UploadListItemProps) {
  const { name, size = 0, content, state, error, progress = 0 } = upload;
  const isOnItsWay = !error && state !== "done" && !uploads.surplus.includes(upload);
  // A proxy may reject a file that is below Frontdesk's limit.
  const { maxFileBytes = 0 } = uploads.rules ?? {};
  const isOverLimit = maxFileBytes > 0 && size > maxFileBytes;
  return (
    <li class="upload-item" data-state={state}>
      {showsPictures && content && upload.attachment?.mediaType?.startsWith("image/") ? (
        <PicturePreview file={content} />
      ) : (
        <FileIcon />
      )}
      <span class="file-name truncated" dir="auto">
        {name}
      </span>
      {isOnItsWay && (
        <progress aria-label={texts.uploadingText} {...(progress > 0 && { value: progress })} />
      )}
      {error && (
        <span class="error-text" role="alert">
          {texts.errorTexts[error]}
          {isOverLimit && texts.limitText(maxFileBytes)}
        </span>
      )}
      {error === "failed" && (
        <button type="button" class="link-button" onClick={() => uploads.resumeUploads()}>
          {texts.retryText}
        </button>
      )}
      <button
        type="button"
        class="icon-button"
        aria-label={texts.removeLabel(name)}
        onClick={() => uploads.removeUpload(upload)}
      >
        <XIcon />
      </button>
    </li>
  );
}
