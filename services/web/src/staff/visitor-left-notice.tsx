// Warns that nobody reads a reply now, and offers the visitor's address.

import { AlertIcon } from "../ui/icons";
import { useCurrentTime } from "../ui/observable-store";
import type { StaffChat } from "./staff-chat";
import type { StaffStore } from "./staff-store";
import { t } from "./texts";

export function VisitorLeftNotice({ store, chat }: { store: StaffStore; chat: StaffChat }) {
  useCurrentTime(1_000, chat.visitorLeftAt !== undefined);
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
