// A file in a message. A click on a picture shows it at full size, and a recording has its words.

import type { Attachment } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { AttachmentView } from "../../../../ui/files/attachment-view";
import { Dialog } from "../../../kit";
import { findTranscription } from "../../../knowledge/copilot/chat-facts";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import type { ChatProps } from "../../../store/chat-props";
import { t } from "../texts";

export function StaffAttachment({
  store,
  chat,
  attachment,
}: ChatProps & { attachment: Attachment }) {
  const [enlargedUrl, setEnlargedUrl] = useState<string>();
  const name = attachment.name ?? "";
  const transcription = findTranscription(chat.events, attachment.id);
  return (
    <>
      <AttachmentView
        attachment={attachment}
        language={PAGE_LANGUAGE}
        label={t("download", { name })}
        downloadFile={store.downloadFile}
        fetchVerdict={store.welcome?.scansFiles ? store.fetchFileVerdict : undefined}
        verdictTexts={{
          waiting: t("fileWaiting"),
          infected: t("fileInfected"),
          unscannable: t("fileUnscannable"),
        }}
        enlargePicture={setEnlargedUrl}
      />
      {transcription && (
        <p>
          <span class="message-kind-label">
            {t(transcription.text ? "transcription" : "noTranscription")}
          </span>
          <bdi>{transcription.text}</bdi>
        </p>
      )}
      {enlargedUrl && (
        <Dialog title={name} layout="picture-dialog" close={() => setEnlargedUrl(undefined)}>
          <img src={enlargedUrl} alt={name} />
        </Dialog>
      )}
    </>
  );
}
