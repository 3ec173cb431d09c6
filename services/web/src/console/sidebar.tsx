// The left column: the agent's name and status, the offers, and the agent's chats.

import type { RefObject } from "preact";
import { useState } from "preact/hooks";
import { AgentStatusMenu } from "../staff/agent-status-menu";
import { AlarmBadges } from "../staff/alarm-badges";
import { MissedOffersNotice } from "../staff/missed-offers-notice";
import { OfferCards, shortWaitText } from "../staff/offer-cards";
import { isVisitorMessage, type StaffChat } from "../staff/staff-chat";
import { Avatar } from "../ui/avatar";
import { formatElapsedTime } from "../ui/format";
import { BellIcon, BoardIcon, CloseIcon, SearchIcon } from "../ui/icons";
import { useCurrentTime } from "../ui/observable-store";
import type { ConsoleStore } from "./console-store";

interface SidebarProps {
  store: ConsoleStore;
  searchField: RefObject<HTMLInputElement | null>;
}

export function Sidebar({ store, searchField }: SidebarProps) {
  const [query, setQuery] = useState("");
  const openChats = store.openChats.filter((chat) => chatMatchesSearch(chat, query));
  const finishedChats = store.finishedChats.filter((chat) => chatMatchesSearch(chat, query));
  return (
    <aside class="sidebar">
      <AgentProfile store={store} />
      {store.showsConnectionWarning && (
        <p class="connection-warning" role="status">
          <span class="spinner" /> Reconnecting… your messages are kept
        </p>
      )}
      <MissedOffersNotice store={store} />
      <OfferCards store={store} />
      <div class="search-field">
        <SearchIcon />
        <input
          ref={searchField}
          type="search"
          aria-label="Search your chats"
          placeholder="Search your chats"
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key !== "Escape") return;
            setQuery("");
            event.currentTarget.blur();
          }}
        />
        <kbd>/</kbd>
      </div>
      <nav class="chat-list" aria-label="Your chats">
        {openChats.length + finishedChats.length === 0 && (
          <p class="empty-list muted">{query ? "Nothing found." : "You have no chats yet."}</p>
        )}
        <ul>
          {openChats.map((chat) => (
            <ChatRow
              key={chat.id}
              store={store}
              chat={chat}
              shortcutNumber={store.openChats.indexOf(chat) + 1}
            />
          ))}
        </ul>
        {finishedChats.length > 0 && <h3>Finished</h3>}
        <ul>
          {finishedChats.map((chat) => (
            <ChatRow key={chat.id} store={store} chat={chat} shortcutNumber={0} />
          ))}
        </ul>
      </nav>
    </aside>
  );
}

function chatMatchesSearch(chat: StaffChat, query: string): boolean {
  const lowerCaseQuery = query.trim().toLocaleLowerCase();
  if (!lowerCaseQuery) return true;
  const messageTexts = chat.events.map(
    ({ message, note, whisper }) => (message ?? note ?? whisper)?.text ?? "",
  );
  return [chat.visitorName, chat.queue, ...chat.tags, ...messageTexts].some((text) =>
    text.toLocaleLowerCase().includes(lowerCaseQuery),
  );
}

function AgentProfile({ store }: { store: ConsoleStore }) {
  const { capacity = 0, usedSlots = 0 } = store.agentState;
  return (
    <header class="agent-profile">
      <Avatar name={store.me.name} />
      <div class="agent-identity">
        <strong>{store.me.name || "Agent"}</strong>
        <AgentStatusMenu store={store} />
      </div>
      {capacity > 0 && (
        <span class="agent-load" title="Slots taken by chats, offers and wrap-ups">
          {usedSlots}/{capacity}
        </span>
      )}
      {store.isSupervisor && (
        <a
          class="icon-button"
          href="../supervisor/"
          aria-label="Supervisor board"
          title="Supervisor board"
        >
          <BoardIcon />
        </a>
      )}
      <button
        type="button"
        class="icon-button"
        aria-pressed={store.notifier.enabled}
        aria-label="Sounds and notifications"
        title={store.notifier.enabled ? "Sounds and notifications are on" : "Sounds are off"}
        onClick={() => store.toggleNotifications()}
      >
        <BellIcon />
      </button>
    </header>
  );
}

function ChatRow({
  store,
  chat,
  shortcutNumber,
}: {
  store: ConsoleStore;
  chat: StaffChat;
  shortcutNumber: number;
}) {
  const now = useCurrentTime(20_000);
  const waitingSince = chat.role === "assignee" ? chat.waitingSince : undefined;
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
        <span class="chat-name">{chat.visitorName}</span>
        <span class="chat-time">
          {chat.lastEventAt > 0 && formatElapsedTime(now - chat.lastEventAt)}
        </span>
        <span class="chat-preview" dir="auto">
          {chat.typingIndicator.visible &&
          chat.typingParticipant?.kind === "PARTICIPANT_KIND_VISITOR" ? (
            <em>is typing…</em>
          ) : (
            lastMessageText(store, chat)
          )}
        </span>
        <span class="chat-badges">
          <AlarmBadges alarms={chat.isOpen ? chat.alarms.slice(-1) : []} />
          {chat.isOpen && chat.role !== "assignee" && (
            <span class="badge">{CHAT_ROLE_NAMES[chat.role]}</span>
          )}
          {unreadCount > 0 && (
            <span class="unread-count" title={`${unreadCount} unread`}>
              {unreadCount}
            </span>
          )}
          {unreadCount === 0 && waitingSince !== undefined && chat.alarms.length === 0 && (
            <span class="waiting-time" title="Waiting for an answer">
              waiting {shortWaitText(now - waitingSince)}
            </span>
          )}
          {shortcutNumber > 0 && shortcutNumber < 10 && (
            <kbd title={`Alt+${shortcutNumber}`}>{shortcutNumber}</kbd>
          )}
        </span>
      </button>
      {!chat.isOpen && (
        <button
          type="button"
          class="icon-button remove-chat"
          aria-label={`Remove the chat with ${chat.visitorName} from the list`}
          title="Remove from list"
          onClick={() => store.removeChatFromList(chat)}
        >
          <CloseIcon />
        </button>
      )}
    </li>
  );
}

const CHAT_ROLE_NAMES = { guest: "guest", observer: "reading", none: "" } as const;

function lastMessageText(store: ConsoleStore, chat: StaffChat): string {
  if (chat.isClosed) return "Ended";
  if (!chat.isOpen) return "No longer yours";
  const lastMessage = chat.lastMessage;
  if (!lastMessage) return "";
  const text =
    lastMessage.message?.text || lastMessage.note?.text || lastMessage.whisper?.text || "📎 File";
  if (lastMessage.note) return `Note: ${text}`;
  if (lastMessage.whisper) return `Whisper: ${text}`;
  if (isVisitorMessage(lastMessage)) return text;
  const isOwn = lastMessage.by?.id === store.me.id;
  return `${isOwn ? "You" : lastMessage.by?.name || "Automatic"}: ${text}`;
}
