// Names everybody outside the team who can read the next reply. The server decides that.

import type { ReplyReaders } from "@frontdesk/client/api";
import type { ConversationEvent } from "@frontdesk/client/staff";
import { channelTitle } from "../channels/site-channels";
import type { ChatProps } from "../store/chat-props";
import type { StaffChat } from "../store/staff-chat";
import { type QueryState, useQuery } from "../store/use-workspace";
import { t } from "./texts";
import { MarkedAddress } from "./verification-mark";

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

export function ReplyReaderList({ store, chat, readers }: ChatProps & ReadersProps) {
  if (readers.error) return <p class="reply-readers">{t("readersUnknown")}</p>;
  if (!readers.data) return null;

  const { inWidget, addresses = [], copies = [] } = readers.data;
  const reached = addresses.filter(
    ({ channel }) => channel !== "email" || store.welcome?.sendsEmail,
  );
  if (!inWidget && reached.length + copies.length === 0) return null;
  return (
    <div class="reply-readers">
      <div class="grow">
        {t("readers")}{" "}
        <ul>
          {inWidget && <li>{t("widgetReader")}</li>}
          {reached.map((one) => (
            <li key={one.channel}>
              {one.channel !== "email" && `${channelTitle(one.channel)} `}
              <MarkedAddress address={one.address} verification={one.verification} />
            </li>
          ))}
          {copies.map((address) => (
            <li key={address}>{t("copyReader", { address })}</li>
          ))}
          {chat.wroteByEmail &&
            chat.blindCopies.map((address) => (
              <li key={address}>{t("blindReader", { address })}</li>
            ))}
          {reached.some((one) => one.channel === "email" && one.verified) && (
            <li>{t("linkReader")}</li>
          )}
        </ul>
      </div>
    </div>
  );
}
