// The left column: the agent's name and status, the offers, and the chats of the chosen view.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { IconButton } from "../../ui/buttons";
import { BellIcon, BoardIcon, HelpIcon, SearchIcon, SettingsIcon } from "../../ui/icons";
import { AgentAvatar } from "../agents/agent-avatar";
import { agentName } from "../agents/agent-name";
import { AgentStatusMenu } from "../agents/agent-status-menu";
import { LanguageChooser } from "../language-chooser";
import { MissedOffersNotice } from "../offers/missed-offers-notice";
import { OfferCards } from "../offers/offer-cards";
import { SoundHint } from "../offers/sound-hint";
import type { StaffChat } from "../store/staff-chat";
import { SortIcon } from "../tickets/ticket-icons";
import { useTicketList } from "../tickets/ticket-list";
import { ChatRow, MissedChatRow } from "./chat-row";
import type { ConsoleStore } from "./console-store";
import { t } from "./texts";
import { TicketRows, VISIBLE_LIST_INTERVAL_MS } from "./ticket-rows";
import { ViewTabs } from "./view-tabs";
import { WaitingNotice } from "./waiting-notice";

const COUNT_INTERVAL_MS = 30_000;

interface SidebarProps {
  showShortcuts(): void;
  store: ConsoleStore;
}

export function Sidebar({ store, showShortcuts }: SidebarProps) {
  return (
    <aside class="sidebar">
      <AgentProfile store={store} />
      {store.showsConnectionWarning && (
        <p class="connection-warning" role="status">
          <span class="spinner" /> {t("reconnecting")}
        </p>
      )}
      <MissedOffersNotice store={store} />
      <WaitingNotice store={store} />
      <OfferCards store={store} />
      <SidebarViews store={store} />
      <SoundHint store={store} />
      <SidebarFooter store={store} showShortcuts={showShortcuts} />
    </aside>
  );
}

function SidebarViews({ store }: { store: ConsoleStore }) {
  const { view } = store;
  const [query, setQuery] = useState("");
  const intervalMs = (name: string) =>
    view === name ? VISIBLE_LIST_INTERVAL_MS : COUNT_INTERVAL_MS;
  const snoozed = useTicketList(store, "snoozed", intervalMs("snoozed"), store.snoozeChangeKey);
  const queue = useTicketList(store, "queue", intervalMs("queue"), `${store.openChats.length}`);
  return (
    <>
      <ViewTabs store={store} snoozed={snoozed.list} queue={queue.list} />
      {view !== "all" && <ListTools store={store} query={query} setQuery={setQuery} />}
      {view === "snoozed" && (
        <TicketRows store={store} view={view} tickets={snoozed} query={query} />
      )}
      {view === "queue" && <TicketRows store={store} view={view} tickets={queue} query={query} />}
      {view === "mine" && <ChatList store={store} query={query} />}
      {view === "all" && <ChatList store={store} query="" />}
    </>
  );
}

interface ListToolsProps {
  store: ConsoleStore;
  query: string;
  setQuery(query: string): void;
}

function ListTools({ store, query, setQuery }: ListToolsProps) {
  return (
    <div class="list-tools">
      <div class="search-field icon-field">
        <SearchIcon />
        <input
          type="search"
          aria-label={t("search")}
          placeholder={t("search")}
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
      <IconButton
        Icon={SortIcon}
        aria-pressed={store.sortsByDueTime}
        label={t("sortByDueTime")}
        onClick={() => store.toggleSortOrder()}
      />
    </div>
  );
}

function ChatList({ store, query }: { store: ConsoleStore; query: string }) {
  const { openChats } = store;
  const createRows = (chats: StaffChat[]) =>
    chats
      .filter((chat) => chatMatchesSearch(chat, query))
      .map((chat) => (
        <ChatRow
          key={chat.id}
          store={store}
          chat={chat}
          shortcutNumber={openChats.indexOf(chat) + 1}
        />
      ));
  const open = createRows(openChats);
  const handedOn = createRows(store.handedOnChats);
  const finished = createRows(store.finishedChats);
  const missed = (query ? [] : store.offerList.missedChats).map((chat) => (
    <MissedChatRow key={chat.conversationId} store={store} chat={chat} />
  ));
  return (
    <nav class="chat-list" aria-label={t("yourChats")}>
      {[open, missed, handedOn, finished].every((rows) => rows.length === 0) && (
        <p class="empty-list muted">{query ? t("nothingFound") : t("noChatsYet")}</p>
      )}
      <ul>{open}</ul>
      <ChatGroup title={t("missed")} rows={missed} />
      <ChatGroup title={t("handedOn")} rows={handedOn} />
      <ChatGroup title={t("finished")} rows={finished} />
    </nav>
  );
}

function ChatGroup({ title, rows }: { title: string; rows: ComponentChildren[] }) {
  if (rows.length === 0) return null;
  return (
    <>
      <h2>{title}</h2>
      <ul aria-label={title}>{rows}</ul>
    </>
  );
}

function SidebarFooter({ store, showShortcuts }: SidebarProps) {
  return (
    <div class="sidebar-footer">
      <IconButton
        Icon={HelpIcon}
        label={t("shortcuts")}
        title={`${t("shortcuts")} (?)`}
        onClick={showShortcuts}
      />
      {store.isSupervisor && (
        <a class="icon-button" href="../supervisor/" aria-label={t("board")} title={t("board")}>
          <BoardIcon />
        </a>
      )}
      {store.isAdministrator && (
        <a class="settings-link" href="../admin/">
          <SettingsIcon /> {t("settings")}
        </a>
      )}
      <LanguageChooser />
    </div>
  );
}

function chatMatchesSearch(chat: StaffChat, query: string): boolean {
  const lowerCaseQuery = query.trim().toLocaleLowerCase();
  if (!lowerCaseQuery) return true;
  const messageTexts = chat.events.map(
    ({ message, note, whisper }) => (message ?? note ?? whisper)?.text ?? "",
  );
  return [chat.visitorName, chat.ticket.reference, chat.queue, ...chat.tags, ...messageTexts].some(
    (text) => text.toLocaleLowerCase().includes(lowerCaseQuery),
  );
}

function AgentProfile({ store }: { store: ConsoleStore }) {
  const { capacity = 0, usedSlots = 0 } = store.agentState;
  return (
    <header class="agent-profile">
      <AgentAvatar store={store} agent={store.me} />
      <div class="agent-identity">
        <strong class="truncated">{agentName(store.me)}</strong>
        <AgentStatusMenu store={store} />
      </div>
      {capacity > 0 && (
        <span class="agent-load" title={t("slotsTaken")}>
          {usedSlots}/{capacity}
        </span>
      )}
      <IconButton
        Icon={BellIcon}
        aria-pressed={store.notifier.enabled}
        label={t("sounds")}
        title={store.notifier.enabled ? t("soundsOn") : t("soundsOff")}
        onClick={() => store.toggleNotifications()}
      />
    </header>
  );
}
