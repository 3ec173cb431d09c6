// Warns that nobody reads a reply now. Says where the reply goes by mail, or else offers the
// visitor's address.

import { AlertIcon } from "../../ui/icons";
import { useCurrentTime } from "../../ui/observable-store";
import type { ChatProps } from "../store/chat-props";
import type { StaffChat } from "../store/staff-chat";
import { t } from "../texts";
import { replyByMailText } from "../tickets/mail-labels";
import { EnvelopeIcon } from "../tickets/ticket-icons";

export function VisitorLeftNotice({ store, chat }: ChatProps) {
  useCurrentTime(1_000, chat.visitorLeftAt !== undefined);
  const mailText = replyByMailText(store, chat);
  if (mailText) {
    return (
      <p class="visitor-left-notice" role="status">
        <EnvelopeIcon />
        <span>{mailText}</span>
      </p>
    );
  }
  if (!chat.hasVisitorLeft(store.serverTimeMs())) return null;
  return (
    <p class="visitor-left-notice" role="status">
      <AlertIcon />
      <span>
        {t("visitorHasLeft", { name: chat.visitorName })} <ContactLink chat={chat} />
      </span>
    </p>
  );
}

export function ContactLink({ chat }: { chat: StaffChat }) {
  const address = chat.customer?.email || chat.contactDetails?.email;
  const number = chat.contactDetails?.phone;
  // The visitor chose the address. Escaping keeps it from adding recipients or a text.
  const mailbox = address?.replace(/[^\w.@+\-\u0080-\uffff]/g, encodeURIComponent);
  if (address) return <a href={`mailto:${mailbox}`}>{t("writeTo", { address })}</a>;
  if (number) return <a href={`tel:${number.replace(/[^\d+]/g, "")}`}>{t("call", { number })}</a>;
  return <>{t("noAddress")}</>;
}
