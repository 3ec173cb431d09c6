// The rest of an incoming mail: its folded history, its other recipients and its original.

import type { MessageOrigin } from "@frontdesk/client";
import { DownloadIcon, EllipsisIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { LinkedText } from "../../ui/linked-text";
import { saveBlob } from "../../ui/save-blob";
import { Button } from "../kit";
import { PAGE_LANGUAGE } from "../page-language";
import { useStaffStore } from "../store/use-workspace";
import { t } from "./texts";
import "./email.css";

export default function EmailDetails({ origin }: { origin: MessageOrigin }) {
  const store = useStaffStore();
  const [isUnfolded, setUnfolded] = useState(false);
  const { folded, original, cc, sent_by: address, sent_at: sentAt, machine } = origin.data ?? {};
  const download = async () => saveBlob(await store.downloadFile(original ?? ""), "original.eml");
  const date =
    sentAt && new Date(Number(sentAt)).toLocaleDateString(PAGE_LANGUAGE, { dateStyle: "medium" });
  return (
    <div class="email-details">
      <div class="cluster">
        {folded && (
          <Button
            class="ghost small"
            aria-expanded={isUnfolded}
            onClick={() => setUnfolded(!isUnfolded)}
          >
            <EllipsisIcon /> {t("quotedText")}
          </Button>
        )}
        {original && (
          <Button class="ghost small" onClick={() => store.attempt(download)}>
            <DownloadIcon /> {t("original")}
          </Button>
        )}
      </div>
      {isUnfolded && folded && (
        <div class="email-folded">
          <LinkedText text={folded} />
        </div>
      )}
      {cc && <p class="caption">{t("alsoTo", { addresses: cc.replaceAll(" ", ", ") })}</p>}
      {address && <p class="caption">{t("sentBy", { address })}</p>}
      {address?.includes("@") && origin.senderCheck === "SENDER_CHECK_CLAIMED" && (
        <p class="caption">
          {t("relayHint", { address })}{" "}
          {store.isAdministrator && <a href="#/settings/email">{t("openSettings")}</a>}
        </p>
      )}
      {date && <p class="caption">{t("old", { date })}</p>}
      {machine && <p class="caption">{t("machine")}</p>}
    </div>
  );
}
