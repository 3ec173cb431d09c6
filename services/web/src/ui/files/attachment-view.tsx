// An attachment in a message: a picture, a recording or a file to download. All are downloaded with
// a token; pictures and recordings are then shown from memory.

import type { Attachment, FileVerdict } from "@frontdesk/client";
import { CircleAlertIcon, DownloadIcon, FileIcon, PlayIcon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { formatFileSize } from "../format";
import { type FetchVerdict, followVerdict } from "./file-verdict";
import { saveBlob } from "./save-blob";

/** Only these types are shown as pictures. All others are downloaded. */
export const PICTURE_TYPES = new Set(["image/png", "image/jpeg", "image/gif", "image/webp"]);
/** A small file can claim gigabytes of pixels. These take 256 MB, and fit the photo of a phone. */
export const MAX_SHOWN_PIXELS = 64_000_000;

interface AttachmentViewProps {
  attachment: Attachment;
  language: string;
  /** The button's label, which contains the file name. */
  label: string;
  downloadFile(attachmentId: string): Promise<Blob>;
  /** Absent if the server has no virus scanner. */
  fetchVerdict: FetchVerdict | undefined;
  /** Why a file cannot be downloaded. */
  verdictTexts: Record<Exclude<FileVerdict, "allowed">, string>;
  /** Without it, a click on a picture downloads the file. */
  enlargePicture?(url: string): void;
}

export function AttachmentView(props: AttachmentViewProps) {
  const { attachment, language, label, downloadFile, fetchVerdict, enlargePicture } = props;
  const [scanned, setScanned] = useState<FileVerdict>();
  useEffect(
    () => fetchVerdict && followVerdict(attachment.id, fetchVerdict, setScanned),
    [attachment.id, fetchVerdict],
  );
  // Until the first answer the file looks as usual, so that a clean one does not flicker.
  const verdict = fetchVerdict ? scanned : "allowed";
  const [failed, setFailed] = useState(false);
  const name = attachment.name || "file";
  const type = attachment.mediaType ?? "";
  const kind = new Audio().canPlayType(type) ? type.split("/")[0] : undefined;
  // A video is large, so it loads only on request.
  const [isHeldBack, setHeldBack] = useState(kind === "video");
  const size = formatFileSize(attachment.size ?? 0, language);
  const download = () => {
    downloadFile(attachment.id)
      .then((blob) => saveBlob(blob, name))
      .catch(() => setFailed(true));
  };
  if (verdict && verdict !== "allowed")
    return (
      <div class="attachment">
        <div class="attachment-file">
          {verdict === "waiting" ? <FileIcon /> : <CircleAlertIcon />}
          <span class="file-name truncated">{name}</span>
        </div>
        <p class="attachment-verdict">{props.verdictTexts[verdict]}</p>
      </div>
    );
  return (
    <div class="attachment">
      {isHeldBack && (
        <button
          type="button"
          class="attachment-play"
          aria-label={name}
          onClick={() => setHeldBack(false)}
        >
          <PlayIcon />
        </button>
      )}
      {verdict && !isHeldBack && (kind || PICTURE_TYPES.has(type)) && (
        <AttachmentMedia
          id={attachment.id}
          name={name}
          kind={kind}
          downloadFile={downloadFile}
          onClick={enlargePicture ?? download}
        />
      )}
      <button
        type="button"
        class="attachment-file"
        data-failed={failed}
        onClick={download}
        aria-label={`${label}, ${size}`}
      >
        <FileIcon />
        <span class="file-name truncated">{name}</span>
        <span class="file-size" data-size={size} />
        <DownloadIcon />
      </button>
    </div>
  );
}

interface AttachmentMediaProps {
  id: string;
  name: string;
  /** "audio" or "video". Undefined for a picture. */
  kind: string | undefined;
  downloadFile(attachmentId: string): Promise<Blob>;
  onClick(url: string): void;
}

function AttachmentMedia({ id, name, kind, downloadFile, onClick }: AttachmentMediaProps) {
  const [url, setUrl] = useState<string>();
  useEffect(() => {
    let objectUrl: string | undefined;
    let unmounted = false;
    downloadFile(id)
      .then((blob) => {
        if (unmounted) return;
        objectUrl = URL.createObjectURL(blob);
        if (kind) return setUrl(objectUrl);
        // A browser decodes no pixels of a picture that is not on the page.
        const probe = new Image();
        probe.onload = () => probe.width * probe.height <= MAX_SHOWN_PIXELS && setUrl(objectUrl);
        probe.src = objectUrl;
      })
      // The button below remains and shows the error when it is pressed.
      .catch(() => {});
    return () => {
      unmounted = true;
      if (objectUrl) URL.revokeObjectURL(objectUrl);
    };
  }, [id, downloadFile]);
  if (!url) return null;
  if (kind === "video")
    return (
      // biome-ignore lint/a11y/useMediaCaption: a customer's video has no captions
      <video controls autoPlay src={url} aria-label={name} onError={() => setUrl(undefined)} />
    );
  if (kind)
    // biome-ignore lint/a11y/useMediaCaption: a transcription stands below it, if the site makes them
    return <audio controls src={url} aria-label={name} onError={() => setUrl(undefined)} />;
  return (
    <button type="button" class="attachment-picture" onClick={() => onClick(url)}>
      <img src={url} alt={name} onError={() => setUrl(undefined)} />
    </button>
  );
}
