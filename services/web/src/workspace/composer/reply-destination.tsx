// Says where the composer's text goes, and warns if it may reach nobody.

import { LockIcon, MailIcon, MessageCircleIcon, TriangleAlertIcon } from "lucide-preact";
import { useCurrentTime } from "../../ui/observable-store";
import { findMessenger } from "../channels/deliveries";
import { lazyComponent } from "../navigation/lazy";
import type { ChatProps } from "../store/chat-props";
import type { StaffChat } from "../store/staff-chat";
import { listAnswerEmails } from "../tickets/email-status";
import { t } from "./texts";

const MessengerDestination = lazyComponent(() => import("../channels/messenger-destination"));
const ICONS = {
  note: LockIcon,
  whisper: LockIcon,
  chat: MessageCircleIcon,
  chatOrEmail: MailIcon,
  email: MailIcon,
  failingEmail: TriangleAlertIcon,
  noEmail: TriangleAlertIcon,
  absent: TriangleAlertIcon,
  nowhere: TriangleAlertIcon,
};

export function findDestination(
  chat: StaffChat,
  sendsEmail: boolean,
  now: number,
): keyof typeof ICONS {
  if (chat.isErased || chat.isInaccessible) return "nowhere";
  if (chat.activeMode !== "reply") return chat.activeMode;
  const { wroteByEmail } = chat;
  if (chat.isLive && !wroteByEmail && !chat.hasVisitorLeft(now)) return "chat";
  if (!sendsEmail || !chat.ticket.emailAddress) return wroteByEmail ? "noEmail" : "absent";
  if (isAddressFailing(chat)) return "failingEmail";
  return wroteByEmail ? "email" : "chatOrEmail";
}

/** A failure says nothing about an address that was corrected since. */
function isAddressFailing({ events, ticket }: StaffChat): boolean {
  const last = listAnswerEmails(events).at(-1);
  if (last?.outcome !== "failed") return false;
  const delivery = events.find(({ seq }) => seq === last.seq)?.message?.delivery;
  return !delivery || delivery.recipients?.to === ticket.emailAddress.toLowerCase();
}

export function ReplyDestination(props: ChatProps & { insert(text: string): void }) {
  const { store, chat } = props;
  useCurrentTime(1_000, chat.isLive && chat.visitorLeftAt !== undefined);
  const destination = findDestination(
    chat,
    store.welcome?.sendsEmail ?? false,
    store.serverTimeMs(),
  );
  const name = chat.activeMode === "reply" && chat.canReply && findMessenger(chat.events);
  if (name) return <MessengerDestination key={chat.id} {...props} name={name} />;
  const Icon = ICONS[destination];
  return (
    <p id="reply-destination" role="status" data-warns={Icon === TriangleAlertIcon}>
      <Icon />
      <span>
        {t(`destination.${destination}`, {
          name: chat.visitorName,
          address: chat.ticket.emailAddress,
        })}{" "}
        {(destination === "absent" || destination === "noEmail") && <ContactLink chat={chat} />}
      </span>
    </p>
  );
}

export function ContactLink({ chat }: { chat: StaffChat }) {
  const address = chat.customer?.email || chat.contactDetails?.email || chat.ticket.emailAddress;
  const number = chat.contactDetails?.phone;
  // The visitor chose the address. Escaping keeps it from adding recipients or a text.
  const mailbox = address?.replace(/[^\w.@+\-\u0080-\uffff]/g, encodeURIComponent);
  if (address) return <a href={`mailto:${mailbox}`}>{t("writeTo", { address })}</a>;
  if (number) return <a href={`tel:${number.replace(/[^\d+]/g, "")}`}>{t("call", { number })}</a>;
  return null;
}
