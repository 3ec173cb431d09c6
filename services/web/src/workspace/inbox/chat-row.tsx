// A row in the list of chats.

import { Avatar } from "../../ui/avatar";
import { IconButton } from "../../ui/buttons";
import { CloseIcon } from "../../ui/icons";
import { useCurrentTime } from "../../ui/observable-store";
import { formatElapsedTime, shortWaitText } from "../durations";
import type { MissedChat } from "../offers/offer-list";
import { shortcutLabel } from "../shortcut-keys";
import { isVisitorMessage, type StaffChat } from "../store/staff-chat";
import { AlarmBadges } from "../thread/alarm-badges";
import { DueBadge, PriorityBadge } from "../tickets/ticket-badges";
import type { ConsoleStore } from "./console-store";
import { t } from "./texts";

export function ChatRow({
  store,
  chat,
  shortcutNumber,
}: {
  store: ConsoleStore;
  chat: StaffChat;
  shortcutNumber: number;
}) {
  useCurrentTime(chat.visitorLeftAt === undefined ? 20_000 : 1_000);
  const now = store.serverTimeMs();
  const hasLeft = chat.hasVisitorLeft(now);
  const waitingSince = chat.role === "assignee" && !hasLeft ? chat.waitingSince : undefined;
  const unreadCount = chat.canReply ? chat.unreadCount : 0;
  return (
    <li>
      <button
        type="button"
        class="chat-row"
        aria-current={chat.id === store.selectedChatId}
        data-unread={unreadCount > 0}
        onClick={() => store.selectChat(chat.id)}
      >
        <Avatar name={chat.visitor.name} />
        <span class="chat-name truncated">{chat.visitorName}</span>
        <span class="chat-time">
          {chat.lastEventAt > 0 && formatElapsedTime(now - chat.lastEventAt)}
        </span>
        <span class="chat-preview truncated" dir="auto">
          {chat.typingIndicator.visible &&
          chat.typingParticipant?.kind === "PARTICIPANT_KIND_VISITOR" ? (
            <em>{t("isTyping")}</em>
          ) : (
            lastMessageText(store, chat)
          )}
        </span>
        <span class="chat-badges">
          <AlarmBadges alarms={chat.isOpen ? chat.alarms.slice(-1) : []} />
          {chat.isOpen && (chat.role === "guest" || chat.role === "observer") && (
            <span class="badge">{t(`role.${chat.role}`)}</span>
          )}
          {hasLeft && <span class="badge">{t(chat.wroteByMail ? "byMail" : "hasLeft")}</span>}
          {unreadCount > 0 && (
            <span class="unread-count" title={t("unread", { count: unreadCount })}>
              {unreadCount}
            </span>
          )}
          {unreadCount === 0 && waitingSince !== undefined && chat.alarms.length === 0 && (
            <span class="waiting-time" title={t("waitingForAnswer")}>
              {t("waitingFor", { time: shortWaitText(now - waitingSince) })}
            </span>
          )}
          {shortcutNumber > 0 && shortcutNumber < 10 && (
            <kbd title={shortcutLabel(shortcutNumber)}>{shortcutNumber}</kbd>
          )}
        </span>
        {chat.isOpen && (
          <span class="ticket-badges">
            <DueBadge store={store} dueTime={chat.ticket.dueTimes[0]} />
            <PriorityBadge store={store} minutes={chat.extraPriorityMinutes} />
          </span>
        )}
      </button>
      {!chat.isOpen && (
        <RemoveButton name={chat.visitorName} remove={() => store.removeChatFromList(chat)} />
      )}
    </li>
  );
}

/** The chat has gone back to its queue, so the row opens nothing. */
export function MissedChatRow({ store, chat }: { store: ConsoleStore; chat: MissedChat }) {
  useCurrentTime(20_000);
  return (
    <li>
      <div class="chat-row missed-chat">
        <Avatar name={chat.name} />
        <span class="chat-name truncated">{chat.name}</span>
        <span class="chat-time">{formatElapsedTime(store.serverTimeMs() - chat.atMs)}</span>
        <span class="chat-preview truncated" dir="auto">
          {chat.preview}
        </span>
      </div>
      <RemoveButton
        name={chat.name}
        remove={() => store.offerList.forgetMissedChat(chat.conversationId)}
      />
    </li>
  );
}

function RemoveButton({ name, remove }: { name: string; remove(): void }) {
  return (
    <IconButton
      Icon={CloseIcon}
      class="icon-button remove-chat"
      label={t("removeChat", { name })}
      title={t("removeFromList")}
      onClick={remove}
    />
  );
}

function lastMessageText(store: ConsoleStore, chat: StaffChat): string {
  if (chat.isResolved) return t("ended");
  if (!chat.isOpen) return t("notYours");
  if (chat.draft && chat.id !== store.selectedChatId && chat.unreadCount === 0)
    return t("previewBy", { name: t("draft"), text: chat.draft });
  const { lastMessage } = chat;
  if (!lastMessage) return "";
  const { message, note, whisper, by } = lastMessage;
  const text =
    (message ?? note ?? whisper)?.text || (message?.attachments?.length ? t("file") : "…");
  if (isVisitorMessage(lastMessage)) return text;
  const writer = by?.id === store.me.id ? t("you") : by?.name || t("automatic");
  const name = note ? t("note") : whisper ? t("whisper") : writer;
  const withoutMarks = text.slice(0, 500).replace(/\*\*|`|!?\[([^\]]*)\]\([^)]*\)/g, "$1");
  return t("previewBy", { name, text: withoutMarks });
}
