// Says in a few words where the composer's text goes. Explanations and offers are notices.

import { LockIcon, MailIcon, MessageCircleIcon, TriangleAlertIcon } from "lucide-preact";
import { useCurrentTime } from "../../../ui/observable-store";
import { findCopies } from "../../channels/email/reply-copies";
import type { ReadersProps } from "../../customers/addresses/reply-readers";
import { lazyComponent } from "../../navigation/lazy";
import type { StaffChat } from "../../store/chat/staff-chat";
import type { ChatProps } from "../../store/chat-props";
import { listAnswerEmails } from "../tickets/email-status";
import { t } from "./texts";

const MessengerDestination = lazyComponent(
  () => import("../../channels/messengers/messenger-destination"),
);
const ICONS = {
  note: LockIcon,
  whisper: LockIcon,
  chat: MessageCircleIcon,
  chatOrEmail: MailIcon,
  email: MailIcon,
  failingEmail: TriangleAlertIcon,
  noEmail: TriangleAlertIcon,
  noWay: TriangleAlertIcon,
  absent: MessageCircleIcon,
  nowhere: TriangleAlertIcon,
};

export type Destination = keyof typeof ICONS;

/** Adds to the server's route whether the visitor is still here, and whether the site sends email. */
export function findDestination(chat: StaffChat, sendsEmail: boolean, now: number): Destination {
  if (chat.isErased || chat.isInaccessible) return "nowhere";
  if (chat.activeMode !== "reply") return chat.activeMode;
  const route = chat.ticket.replyRoute;
  if (route === "REPLY_ROUTE_NOWHERE") return "noWay";
  const isEmail = route === "REPLY_ROUTE_EMAIL";
  if (chat.isLive && !isEmail && !chat.hasVisitorLeft(now)) return "chat";
  if (!isEmail && !(sendsEmail && route === "REPLY_ROUTE_CHAT_THEN_EMAIL")) return "absent";
  if (!sendsEmail) return "noEmail";
  if (isAddressFailing(chat)) return "failingEmail";
  return isEmail ? "email" : "chatOrEmail";
}

/** A failure says nothing about an address that was corrected since. */
function isAddressFailing({ events, ticket }: StaffChat): boolean {
  const last = listAnswerEmails(events).at(-1);
  if (last?.outcome !== "failed") return false;
  const delivery = events.find(({ seq }) => seq === last.seq)?.message?.delivery;
  return !delivery || delivery.recipients?.to === ticket.emailAddress.toLowerCase();
}

export function useDestination({ store, chat }: ChatProps): Destination {
  useCurrentTime(1_000, chat.isLive && chat.visitorLeftAt !== undefined);
  return findDestination(chat, store.welcome?.sendsEmail ?? false, store.serverTimeMs());
}

/** A reply must not leave before the agent can see who gets it. A live chat has only its visitor. */
export function awaitsRecipients({ chat, readers }: ChatProps & ReadersProps): boolean {
  if (chat.activeMode !== "reply" || (chat.isLive && !chat.wroteByEmail)) return false;
  return chat.events.length === 0 || readers.isLoading;
}

interface DestinationProps extends ChatProps, ReadersProps {
  /** The composer is in use. */
  isOpen: boolean;
  insert(text: string): void;
}

export function ReplyDestination(props: DestinationProps) {
  const { chat } = props;
  const destination = useDestination(props);
  const name = chat.activeMode === "reply" && chat.canReply && chat.ticket.messenger;
  if (name) return <MessengerDestination key={chat.id} {...props} name={name} />;
  const Icon = ICONS[destination];
  return (
    <p id="reply-destination" role="status" data-warns={Icon === TriangleAlertIcon}>
      <Icon />
      <span>{describeDestination(props, destination)}</span>
    </p>
  );
}

function describeDestination(props: DestinationProps, destination: Destination): string {
  const { chat, readers, isOpen } = props;
  if (awaitsRecipients(props)) return t("destination.loading");
  const kind = destination === "failingEmail" ? "email" : destination;
  if (kind !== "email" && kind !== "chatOrEmail") return t(`destination.${kind}`);
  if (readers.error) return t("destination.unknown");

  // The panel has the address, so the small composer only names the person.
  const recipient = isOpen ? chat.ticket.emailAddress : chat.shortName;
  // The open composer lists the copies of an email itself.
  const copies = isOpen && chat.wroteByEmail ? [] : [...findCopies(props), ...chat.blindCopies];
  const others = isOpen ? copies.join(", ") : copies.length;
  return t(`destination.${kind}`, { recipient }) + (others ? ` +${others}` : "");
}
