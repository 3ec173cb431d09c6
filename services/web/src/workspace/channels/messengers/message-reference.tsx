// The message that a customer quotes in a messenger, or the product or ad from which they write.

import type { MessageOrigin } from "@frontdesk/client";
import { linkAddresses } from "../../../ui/text/linked-text";
import type { ChatProps } from "../../store/chat-props";
import { t } from "./texts";

export default function MessageReference({
  chat,
  origin: { quotedSeq, referral },
}: Pick<ChatProps, "chat"> & { origin: MessageOrigin }) {
  const quoted = chat.events.find(({ seq }) => seq === quotedSeq)?.message;
  const source = [referral?.title, referral?.id, referral?.url].filter(Boolean);
  return (
    <blockquote class="message-reference">
      <span class="message-kind-label">
        {t.optional(`reference.${referral?.source ?? "quote"}`)}
      </span>
      <p dir="auto">
        {referral
          ? linkAddresses(source.join(" · "))
          : quoted?.text || quoted?.attachments?.[0]?.name || t("earlierMessage")}
      </p>
    </blockquote>
  );
}
