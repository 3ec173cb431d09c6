// The agent console: the list of chats on the left, the selected chat, and the visitor's details.
// Also handles shortcuts and dialogs.

import { useCallback, useEffect, useState } from "preact/hooks";
import { useStore } from "../../ui/observable-store";
import { Dialog } from "../dialog";
import { AllChatsView, openChatSearch } from "../search/all-chats-view";
import { EarlierChats } from "../search/earlier-chats";
import { useHistoryLinks } from "../search/history-location";
import type { StaffChat } from "../store/staff-chat";
import { ChatDetails } from "../thread/chat-details";
import { Toast } from "../toast";
import { type ChatDialogName, ChatPane } from "./chat-pane";
import type { ConsoleStore } from "./console-store";
import { EndDialog } from "./end-dialog";
import { InviteDialog } from "./invite-dialog";
import { findShortcutCommand, SHORTCUT_DESCRIPTIONS } from "./shortcuts";
import { Sidebar } from "./sidebar";
import { SnoozeDialog } from "./snooze-dialog";
import { t } from "./texts";
import { TransferDialog } from "./transfer-dialog";
import { GoOnlineButton, useWaitingCount, waitingText } from "./waiting-notice";

type ConsoleDialogName = "help" | ChatDialogName | undefined;

export function ConsoleView({ store }: { store: ConsoleStore }) {
  useStore(store);
  useWaitingCount(store);
  useHistoryLinks(store);
  const [dialog, setDialog] = useState<ConsoleDialogName>();
  // The function must stay the same. Otherwise an open dialog would load its data again after every
  // change of the store.
  const close = useCallback(() => setDialog(undefined), []);
  const { selectedChat } = store;
  const unreadCount =
    store.openChats.reduce((sum, chat) => sum + (chat.canReply ? chat.unreadCount : 0), 0) +
    store.offers.length +
    store.staffRequests.length;

  useEffect(() => {
    document.title = unreadCount > 0 ? `(${unreadCount}) Frontdesk` : "Frontdesk";
  }, [unreadCount]);

  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const command = findShortcutCommand(event, isTextField(event.target));
      if (command === undefined || document.querySelector("dialog[open]")) return;
      event.preventDefault();
      if (command === "search") focusSearchField();
      else if (command === "searchAll") openChatSearch(store);
      else if (command === "help") setDialog("help");
      else if (command === "snooze" || command === "end") {
        if (store.selectedChat?.isOwn) setDialog(command);
      } else if (command === "transfer" || command === "invite") {
        if (command === "invite" && store.selectedChat?.isInInbox) return;
        if (store.selectedChat?.role === "assignee") setDialog(command);
      } else runShortcutCommand(store, command);
    };
    document.addEventListener("keydown", onKeyDown);
    return () => document.removeEventListener("keydown", onKeyDown);
  }, [store]);

  return (
    <div class="console" data-chat-selected={selectedChat !== undefined} data-view={store.view}>
      <Sidebar store={store} showShortcuts={() => setDialog("help")} />
      {selectedChat ? (
        <>
          <ChatPane
            key={selectedChat.id}
            store={store}
            chat={selectedChat}
            openDialog={setDialog}
          />
          <ChatDetails key={`d${selectedChat.id}`} store={store} chat={selectedChat}>
            <EarlierChats store={store} chat={selectedChat} />
          </ChatDetails>
        </>
      ) : (
        store.view !== "all" && <NoChatSelected store={store} />
      )}
      {store.view === "all" && (
        <main class="all-chats" hidden={selectedChat !== undefined}>
          <AllChatsView store={store} />
        </main>
      )}
      {dialog === "help" && <ShortcutsDialog close={close} />}
      {dialog === "transfer" && selectedChat && (
        <TransferDialog store={store} chat={selectedChat} close={close} />
      )}
      {dialog === "invite" && selectedChat && (
        <InviteDialog store={store} chat={selectedChat} close={close} />
      )}
      {dialog === "end" && selectedChat && (
        <EndDialog store={store} chat={selectedChat} close={close} />
      )}
      {dialog === "snooze" && selectedChat && (
        <SnoozeDialog store={store} chat={selectedChat} close={close} />
      )}
      <Toast store={store} />
    </div>
  );
}

/** The view "All" has a field of its own. */
function focusSearchField(): void {
  document.querySelector<HTMLElement>('.console input[type="search"]')?.focus();
}

function isTextField(target: EventTarget | null): boolean {
  return target instanceof HTMLElement && target.matches("input, textarea, select");
}

type StoreShortcutCommand = Exclude<
  NonNullable<ReturnType<typeof findShortcutCommand>>,
  "search" | "searchAll" | "help" | ChatDialogName
>;

function runShortcutCommand(store: ConsoleStore, command: StoreShortcutCommand): void {
  const chats = store.openChats;
  const offer = store.offers[0];
  if (typeof command === "object")
    store.selectChat(chats[command.chatNumber - 1]?.id ?? store.selectedChatId);
  else if (command === "accept" && offer) void store.acceptOffer(offer);
  else if (command === "decline" && offer) void store.declineOffer(offer);
  else if (command === "note" && store.selectedChat?.isOpen) {
    switchToNextComposerMode(store, store.selectedChat);
  } else if (command === "previous" || command === "next") {
    const selectedIndex = chats.findIndex((chat) => chat.id === store.selectedChatId);
    const step = command === "next" ? 1 : -1;
    const next = chats[(selectedIndex + step + chats.length) % chats.length];
    if (next) store.selectChat(next.id);
  }
}

/** Switches to the next writing mode. */
function switchToNextComposerMode(store: ConsoleStore, chat: StaffChat): void {
  const { allowedModes, activeMode } = chat;
  const next = allowedModes[(allowedModes.indexOf(activeMode) + 1) % allowedModes.length];
  if (next) store.chooseComposerMode(chat, next);
}

function NoChatSelected({ store }: { store: ConsoleStore }) {
  return (
    <main class="no-chat-selected">
      <svg viewBox="0 0 96 80" width="96" height="80" aria-hidden="true">
        <path d="M8 14h56v36H34L20 62V50H8z" class="back-bubble" />
        <path d="M40 30h48v32H78v11L65 62H40z" class="front-bubble" />
      </svg>
      <h1>{store.isLoaded ? (waitingText(store) ?? t("noChatSelected")) : t("connecting")}</h1>
      {store.isLoaded && <p class="muted">{t(store.isOnline ? "newChatsAppear" : "notOnline")}</p>}
      {store.isLoaded && !store.isOnline && <GoOnlineButton store={store} />}
    </main>
  );
}

function ShortcutsDialog({ close }: { close(): void }) {
  return (
    <Dialog title={t("shortcuts")} close={close}>
      <dl class="shortcuts">
        {SHORTCUT_DESCRIPTIONS.map(([keys, meaning]) => (
          <div key={meaning}>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
