// Asks for everybody outside the team who can read the next reply. The server decides that.

import type { ReplyReaders } from "@frontdesk/client/api";
import type { ConversationEvent } from "@frontdesk/client/staff";
import type { StaffChat } from "../../store/chat/staff-chat";
import { type QueryState, useQuery } from "../../store/use-workspace";

export interface ReadersProps {
  readers: QueryState<ReplyReaders>;
}

const mayChangeReaders = (event: ConversationEvent) =>
  event.contactProvided ??
  event.customerIdentified ??
  event.recipientsChanged ??
  event.message?.origin ??
  event.verificationChanged;

/** A live chat without an address has only its visitor as a reader, and needs no call. */
export function useReplyReaders(chat: StaffChat): QueryState<ReplyReaders> {
  const { emailAddress } = chat.ticket;
  const changedAt = chat.events.findLast(mayChangeReaders)?.seq;
  const isReadable = chat.events.length > 0 && !chat.isErased && !chat.isInaccessible;
  const request =
    isReadable && (emailAddress || changedAt) ? { conversationId: chat.id } : undefined;
  return useQuery("GetReplyReaders", request, {
    deps: [emailAddress, changedAt, chat.wroteByEmail],
  });
}
