// A file in a message. A click on a picture shows it at full size.

import type { Attachment } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { AttachmentView } from "../../ui/attachment-view";
import { Dialog } from "../kit";
import { PAGE_LANGUAGE } from "../page-language";
import type { StaffStore } from "../store/staff-store";
import { t } from "./texts";

export function StaffAttachment({
  store,
  attachment,
}: {
  store: StaffStore;
  attachment: Attachment;
}) {
  const [enlargedUrl, setEnlargedUrl] = useState<string>();
  const name = attachment.name ?? "";
  return (
    <>
      <AttachmentView
        attachment={attachment}
        language={PAGE_LANGUAGE}
        label={t("download", { name })}
        downloadFile={store.downloadFile}
        enlargePicture={setEnlargedUrl}
      />
      {enlargedUrl && (
        <Dialog title={name} layout="picture-dialog" close={() => setEnlargedUrl(undefined)}>
          <img src={enlargedUrl} alt={name} />
        </Dialog>
      )}
    </>
  );
}
