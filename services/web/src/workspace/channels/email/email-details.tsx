// The body of an incoming email: its HTML or its text, its files and its folded history.

import type { Attachment, MessageOrigin } from "@frontdesk/client";
import { EllipsisIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { LinkedText } from "../../../ui/text/linked-text";
import { Button } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { useStaffStore } from "../../store/use-workspace";
import { EmailFrame } from "./email-frame";
import { t } from "./texts";
import "./email.css";

interface EmailDetailsProps {
  origin: MessageOrigin;
  attachments: readonly Attachment[];
  showsHtml: boolean;
  /** Draws the attachments. The HTML already shows the pictures with these ids. */
  files(shownIds: string[]): ComponentChildren;
  /** Stands in for the HTML if there is none, or if it cannot be loaded. */
  text: ComponentChildren;
  /** Keeps the place until the HTML is there. */
  children: ComponentChildren;
}

export default function EmailDetails({ files, showsHtml, ...email }: EmailDetailsProps) {
  const [isUnfolded, setUnfolded] = useState(false);
  const { foldedText: folded = "", inlinePictureIds = [] } = email.origin.email ?? {};
  return (
    <>
      {showsHtml ? <EmailFrame {...email} folded={isUnfolded ? "" : folded} /> : email.text}
      {files(showsHtml ? inlinePictureIds : [])}
      <div class="email-details">
        {folded && (
          <Button
            class="ghost small"
            aria-expanded={isUnfolded}
            onClick={() => setUnfolded(!isUnfolded)}
          >
            <EllipsisIcon /> {t("quotedText")}
          </Button>
        )}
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
  const { sentBy: address } = origin.email ?? {};
  const { oldEmailDate: sentAt, isFromMachine: machine } = origin;
  const date =
    sentAt && new Date(sentAt).toLocaleDateString(PAGE_LANGUAGE, { dateStyle: "medium" });
  return (
    <>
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
