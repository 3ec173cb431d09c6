// The files that go with a draft, with their progress and their errors.

import { UploadListView, type UploadTexts } from "../../../ui/files/file-upload";
import type { UploadList } from "../../../ui/files/uploads";
import { formatFileSize } from "../../../ui/format";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { t } from "./texts";

export function DraftFiles(props: { uploads: UploadList; showsPictures?: boolean }) {
  return <UploadListView {...props} texts={createUploadTexts(props.uploads)} />;
}

export function createUploadTexts({ rules }: UploadList): UploadTexts {
  const accepted = rules?.fileExtensions?.join(", ").toUpperCase();
  return {
    uploadingText: t("uploading"),
    surplusText: t("tooManyFiles"),
    retryText: t("tryAgain"),
    removeLabel: (name) => t("removeFile", { name }),
    limitText: (bytes) => t("fileLimit", { size: formatFileSize(bytes, PAGE_LANGUAGE) }),
    errorTexts: {
      "too-large": t("tooLarge"),
      "type-rejected": accepted ? t("acceptedTypes", { types: accepted }) : t("typeRejected"),
      missing: t("fileMissing"),
      failed: t("uploadFailed"),
    },
  };
}
