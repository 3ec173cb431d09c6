// Downloads the transcript of a chat, with times in a chosen zone.

import { useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { DownloadIcon } from "../../ui/icons";
import { saveBlob } from "../../ui/save-blob";
import type { ChatProps } from "../store/chat-props";
import { t } from "../texts";
import { MailTranscriptButton } from "../tickets/mail-transcript";

const OWN_TIME_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;

export function TranscriptDownload({ store, chat }: ChatProps) {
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
        <Button onClick={() => saveTranscript("text")}>
          <DownloadIcon /> {t("asText")}
        </Button>
        <Button onClick={() => saveTranscript("json")}>
          <DownloadIcon /> JSON
        </Button>
      </div>
      <MailTranscriptButton store={store} chat={chat} />
    </section>
  );
}
