// A reply by mail to a claimed address continues in a linked conversation. The staff reads both as
// one thread, but a reply reaches only the customer of one.

import { useEffect } from "preact/hooks";
import type { ChatProps } from "../store/chat-props";
import { isVisitorMessage, type StaffChat } from "../store/staff-chat";
import type { StaffStore } from "../store/staff-store";

const MAX_LINKED_CHATS = 5;

export interface ThreadProps extends ChatProps {
  linkedChats: readonly StaffChat[];
}

export function useLinkedChats({ chats }: StaffStore, chat: StaffChat): StaffChat[] {
  const links = chat.events.filter(({ activity }) =>
    /^continued_(in|from)$/.test(activity?.kind ?? ""),
  );
  const ids = links
    .flatMap(({ activity }) => activity?.data?.conversation_id ?? [])
    .slice(-MAX_LINKED_CHATS);
  useEffect(() => {
    const releases = ids.map((id) => chats.hold(id));
    return () => {
      for (const release of releases) release();
    };
  }, [chats, ids.join()]);
  return ids.flatMap((id) => chats.get(id) ?? []).filter((linked) => !linked.isErased);
}

/** The linked conversation in which the customer has written last, if it is not the shown one. */
export function findChatToAnswer({ chat, linkedChats }: ThreadProps): StaffChat | undefined {
  const wroteAt = ({ events }: StaffChat) =>
    Date.parse(events.findLast(isVisitorMessage)?.at ?? "");
  return linkedChats.findLast((linked) => wroteAt(linked) > wroteAt(chat));
}
