// Downloads the transcript of a chat.

import { DownloadIcon } from "../ui/icons";
import { saveBlob } from "../ui/save-blob";
import type { StaffChat } from "./staff-chat";
import type { StaffStore } from "./staff-store";
import { t } from "./texts";

export function TranscriptDownload({ store, chat }: { store: StaffStore; chat: StaffChat }) {
  const saveTranscript = (format: "json" | "text") => {
    store.fileTransfer
      .downloadTranscript(chat.id, format)
      .then((blob) => saveBlob(blob, `chat-${chat.id}.${format === "json" ? "json" : "txt"}`))
      .catch(() => store.showToast(t("transcriptFailed")));
  };
  return (
    <section>
      <h2>{t("transcript")}</h2>
      <div class="transcript-buttons">
        <button type="button" class="secondary" onClick={() => saveTranscript("text")}>
          <DownloadIcon /> {t("asText")}
        </button>
        <button type="button" class="secondary" onClick={() => saveTranscript("json")}>
          <DownloadIcon /> JSON
        </button>
      </div>
    </section>
  );
}
