// Downloads the transcript of a chat, with times in a chosen zone.

import { useState } from "preact/hooks";
import { DownloadIcon } from "../../ui/icons";
import { saveBlob } from "../../ui/save-blob";
import type { StaffChat } from "../store/staff-chat";
import type { StaffStore } from "../store/staff-store";
import { t } from "../texts";
import { MailTranscriptButton } from "../tickets/mail-transcript";

const OWN_TIME_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;

export function TranscriptDownload({ store, chat }: { store: StaffStore; chat: StaffChat }) {
  const zoneNames = new Map([[OWN_TIME_ZONE, t("ownTimeZone", { zone: OWN_TIME_ZONE })]]);
  if (chat.timeZone && !zoneNames.has(chat.timeZone))
    zoneNames.set(chat.timeZone, t("visitorTimeZone", { zone: chat.timeZone }));
  zoneNames.set("UTC", "UTC");
  const [timeZone, setTimeZone] = useState(OWN_TIME_ZONE);
  const saveTranscript = (format: "json" | "text") => {
    store.fileTransfer
      .downloadTranscript(chat.id, format, timeZone)
      .then((blob) => saveBlob(blob, `chat-${chat.id}.${format === "json" ? "json" : "txt"}`))
      .catch(() => store.showToast(t("transcriptFailed")));
  };
  return (
    <section>
      <h2>{t("transcript")}</h2>
      <select
        class="transcript-zone"
        aria-label={t("timeZone")}
        title={t("timeZone")}
        value={timeZone}
        onChange={(event) => setTimeZone(event.currentTarget.value)}
      >
        {[...zoneNames].map(([zone, name]) => (
          <option key={zone} value={zone}>
            {name}
          </option>
        ))}
      </select>
      <div class="transcript-buttons">
        <button type="button" class="secondary" onClick={() => saveTranscript("text")}>
          <DownloadIcon /> {t("asText")}
        </button>
        <button type="button" class="secondary" onClick={() => saveTranscript("json")}>
          <DownloadIcon /> JSON
        </button>
      </div>
      <MailTranscriptButton store={store} chat={chat} />
    </section>
  );
}
