// The message that a customer quotes in a messenger, or the product or ad from which they write.

import { linkAddresses } from "../../ui/linked-text";
import type { ChatProps } from "../store/chat-props";
import { t } from "./texts";

export default function MessageReference({
  chat,
  facts,
}: Pick<ChatProps, "chat"> & { facts: Record<string, string> }) {
  const quoted = chat.events.find(({ seq }) => `${seq}` === facts.quoted_seq)?.message;
  const source = [facts.referral_title, facts.referral_id, facts.referral_url].filter(Boolean);
  return (
    <blockquote class="message-reference">
      <span class="message-kind-label">{t.optional(`reference.${facts.referral ?? "quote"}`)}</span>
      <p dir="auto">
        {facts.referral
          ? linkAddresses(source.join(" · "))
          : quoted?.text || quoted?.attachments?.[0]?.name || t("earlierMessage")}
      </p>
    </blockquote>
  );
}
