// The staff reads merged conversations and their forwards as one thread. A reply reaches only the
// customer of the shown one.

import { useEffect } from "preact/hooks";
import { isVisitorMessage, type StaffChat } from "../../store/chat/staff-chat";
import type { ChatProps } from "../../store/chat-props";
import type { StaffStore } from "../../store/staff-store";

const MAX_LINKED_CHATS = 20;

export interface ThreadProps extends ChatProps {
  linkedChats: readonly StaffChat[];
}

export function useLinkedChats({ chats }: StaffStore, chat: StaffChat): StaffChat[] {
  const reached = new Set([chat.id]);
  for (const id of reached) {
    const ticket = chats.get(id)?.ticket;
    for (const next of ticket ? [...ticket.mergedIds, ...ticket.sideIds] : []) reached.add(next);
  }
  const ids = [...reached].slice(1, 1 + MAX_LINKED_CHATS);
  useEffect(() => {
    const releases = ids.map((id) => chats.hold(id));
    return () => {
      for (const release of releases) release();
    };
  }, [chats, ids.join()]);

  return ids.flatMap((id) => chats.get(id) ?? []).filter((one) => !one.isErased);
}

/** The merged conversation with the customer's last message, unless a reply here answers it too. */
export function findChatToAnswer({ chat, linkedChats }: ThreadProps): StaffChat | undefined {
  const wroteAt = ({ events }: StaffChat) =>
    Date.parse(events.findLast(isVisitorMessage)?.at ?? "");
  const mergedAt = ({ events }: StaffChat) =>
    Date.parse(events.findLast(({ linked }) => linked?.kind === "LINK_KIND_MERGED_WITH")?.at ?? "");
  return linkedChats.findLast(
    (linked) =>
      !linked.ticket.isWithThirdParty &&
      (linked.ticket.isVerified || !chat.ticket.isVerified) &&
      wroteAt(linked) > wroteAt(chat) &&
      !(linked.visitor.id === chat.visitor.id && wroteAt(linked) <= mergedAt(linked)),
  );
}

/** The merged conversation of the address's owner, if the shown one only claims that address. */
export function findChatOfOwner({ chat, linkedChats }: ThreadProps): StaffChat | undefined {
  const address = chat.ticket.emailAddress.toLowerCase();
  if (chat.ticket.isVerified || !address) return undefined;
  return linkedChats.findLast(
    ({ ticket }) => ticket.isVerified && ticket.emailAddress.toLowerCase() === address,
  );
}
