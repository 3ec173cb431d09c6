// Offers the agent's own mail program or phone for a customer that Frontdesk cannot reach. Pure.

import type { StaffChat } from "../../../store/chat/staff-chat";
import { t } from "./texts";

export function findContactAction(chat: StaffChat) {
  const { emailAddress, mentionedAddress } = chat.ticket;
  const address =
    chat.customer?.email || mentionedAddress || emailAddress || chat.contactDetails?.email;
  const number = chat.contactDetails?.phone;
  // The visitor chose the address. Escaping keeps it from adding recipients or a text.
  const mailbox = address?.replace(/[^\w.@+\-\u0080-\uffff]/g, encodeURIComponent);
  if (address) return { title: t("action.writeTo", { address }), href: `mailto:${mailbox}` };
  if (!number) return undefined;
  return { title: t("action.call", { number }), href: `tel:${number.replace(/[^\d+]/g, "")}` };
}
