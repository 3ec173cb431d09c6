// An incoming email: its HTML or its text, its files, its folded history and its original.

import type { Attachment, MessageOrigin } from "@frontdesk/client";
import { DownloadIcon, EllipsisIcon, TypeIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { LinkedText } from "../../ui/linked-text";
import { saveBlob } from "../../ui/save-blob";
import { Button } from "../kit";
import { PAGE_LANGUAGE } from "../page-language";
import { useStaffStore } from "../store/use-workspace";
import { EmailFrame } from "./email-frame";
import { t } from "./texts";
import "./email.css";

interface EmailDetailsProps {
  origin: MessageOrigin;
  attachments: readonly Attachment[];
  isTranslated: boolean | undefined;
  /** Draws the attachments. The HTML already shows the pictures with these ids. */
  files(shownIds: string[]): ComponentChildren;
  /** The text. */
  children: ComponentChildren;
}

export default function EmailDetails({ files, isTranslated, ...email }: EmailDetailsProps) {
  const store = useStaffStore();
  const [isUnfolded, setUnfolded] = useState(false);
  const [prefersText, setPrefersText] = useState(false);
  const {
    foldedText: folded = "",
    originalId,
    htmlId,
    inlinePictureIds = [],
  } = email.origin.email ?? {};
  const download = async () => saveBlob(await store.downloadFile(originalId ?? ""), "original.eml");
  const hasHtml = !!htmlId && !isTranslated;
  const showsHtml = hasHtml && !prefersText;
  return (
    <>
      {showsHtml ? <EmailFrame {...email} folded={isUnfolded ? "" : folded} /> : email.children}
      {files(showsHtml ? inlinePictureIds : [])}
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
          {hasHtml && (
            <Button
              class="ghost small"
              aria-pressed={prefersText}
              onClick={() => setPrefersText(!prefersText)}
            >
              <TypeIcon /> {t("plainText")}
            </Button>
          )}
          {originalId && (
            <Button class="ghost small" onClick={() => store.attempt(download)}>
              <DownloadIcon /> {t("original")}
            </Button>
          )}
        </div>
        {isUnfolded && folded && !showsHtml && (
          <div class="email-folded">
            <LinkedText text={folded} />
          </div>
        )}
        <EmailCaptions origin={email.origin} />
      </div>
    </>
  );
}

function EmailCaptions({ origin }: { origin: MessageOrigin }) {
  const store = useStaffStore();
  const { cc, sentBy: address } = origin.email ?? {};
  const { oldEmailDate: sentAt, isFromMachine: machine } = origin;
  const date =
    sentAt && new Date(sentAt).toLocaleDateString(PAGE_LANGUAGE, { dateStyle: "medium" });
  return (
    <>
      {cc && <p class="caption">{t("alsoTo", { addresses: cc.join(", ") })}</p>}
      {address && <p class="caption">{t("sentBy", { address })}</p>}
      {address?.includes("@") && origin.senderCheck === "SENDER_CHECK_CLAIMED" && (
        <p class="caption">
          {t("relayHint", { address })}{" "}
          {store.isAdministrator && <a href="#/settings/email">{t("openSettings")}</a>}
        </p>
      )}
      {date && <p class="caption">{t("old", { date })}</p>}
      {machine && <p class="caption">{t("machine")}</p>}
    </>
  );
}
