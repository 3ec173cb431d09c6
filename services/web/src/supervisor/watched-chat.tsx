// The watched conversation with its live events and the supervisor's actions.

import { useCallback, useState } from "preact/hooks";
import { AlarmBadges } from "../staff/alarm-badges";
import { MessageLog } from "../staff/message-log";
import type { StaffChat } from "../staff/staff-chat";
import { StaffComposer } from "../staff/staff-composer";
import { signedMinutesText } from "../staff/staff-notices";
import {
  CloseIcon,
  EyeIcon,
  JoinIcon,
  LeaveIcon,
  PriorityIcon,
  ReleaseIcon,
  TakeOverIcon,
} from "../ui/icons";
import type { BoardStore } from "./board-store";
import { PriorityDialog, ReleaseDialog } from "./supervisor-dialogs";

interface WatchedChatProps {
  store: BoardStore;
  chat: StaffChat;
}

type SupervisorDialogName = "priority" | "release" | undefined;

export function WatchedChat({ store, chat }: WatchedChatProps) {
  const [dialog, setDialog] = useState<SupervisorDialogName>();
  const close = useCallback(() => setDialog(undefined), []);
  return (
    <section class="watched-chat chat-pane" aria-label={`The chat with ${chat.visitorName}`}>
      <header class="chat-header">
        <div class="chat-title">
          <h2>{chat.visitorName}</h2>
          <p class="muted">
            {watchedChatStateText(store, chat)} <AlarmBadges alarms={chat.alarms} />
          </p>
        </div>
        <button
          type="button"
          class="icon-button"
          aria-label="Stop watching"
          title="Stop watching (Esc)"
          onClick={() => store.stopWatchingChat()}
        >
          <CloseIcon />
        </button>
      </header>
      <SupervisorActionButtons store={store} chat={chat} openDialog={setDialog} />
      {chat.role === "observer" && (
        <p class="watching-notice muted">
          <EyeIcon /> The agent and the visitor do not see you. The audit log records what you do
          here.
        </p>
      )}
      <MessageLog store={store} chat={chat} />
      {chat.isOpen ? (
        <StaffComposer store={store} chat={chat} />
      ) : (
        <EndedChatFooter store={store} chat={chat} />
      )}
      {dialog === "priority" && <PriorityDialog store={store} chat={chat} close={close} />}
      {dialog === "release" && <ReleaseDialog store={store} chat={chat} close={close} />}
    </section>
  );
}

function SupervisorActionButtons({
  store,
  chat,
  openDialog,
}: WatchedChatProps & { openDialog(dialog: SupervisorDialogName): void }) {
  if (!chat.isOpen) return null;
  const { role } = chat;
  const isAssigned = chat.phase === "CONVERSATION_PHASE_ASSIGNED";
  return (
    <div class="supervisor-actions" role="toolbar" aria-label="Supervisor actions">
      {role === "observer" && isAssigned && (
        <button type="button" class="secondary" onClick={() => void store.joinChat(chat.id)}>
          <JoinIcon /> Join
        </button>
      )}
      {role === "guest" && (
        <button type="button" class="secondary" onClick={() => void store.leaveChat(chat)}>
          <LeaveIcon /> Leave
        </button>
      )}
      {role !== "assignee" && (
        <button type="button" class="secondary" onClick={() => void store.takeOverChat(chat)}>
          <TakeOverIcon /> Take over
        </button>
      )}
      {isAssigned && (
        <button type="button" class="secondary" onClick={() => openDialog("release")}>
          <ReleaseIcon /> Put back
        </button>
      )}
      {!isAssigned && (
        <button type="button" class="secondary" onClick={() => openDialog("priority")}>
          <PriorityIcon /> Priority
        </button>
      )}
      {role === "assignee" && (
        <a class="secondary" href="../console/">
          Continue in the console
        </a>
      )}
    </div>
  );
}

function EndedChatFooter({ store, chat }: WatchedChatProps) {
  return (
    <footer class="finished-chat">
      <p>{chat.isClosed ? "This chat has ended." : "This chat is no longer shown to you."}</p>
      <button type="button" class="secondary" onClick={() => store.stopWatchingChat()}>
        Stop watching
      </button>
    </footer>
  );
}

/** The queue, the language, the agents or the place in the queue, and the priority. */
function watchedChatStateText(store: BoardStore, chat: StaffChat): string {
  const nameOf = (participant: { id?: string; name?: string }) =>
    participant.id === store.me.id ? "you" : participant.name || "an agent";
  const position = store.watchedConversationState?.queuePosition?.position ?? 0;
  const waitingText = position > 0 ? `waiting, no. ${position}` : "waiting";
  const waitingOrOfferedText =
    chat.phase === "CONVERSATION_PHASE_OFFERED" ? "offered" : waitingText;
  const assignedText = chat.agent
    ? `with ${[chat.agent, ...chat.guests].map(nameOf).join(", ")}`
    : "";
  const state = chat.isClosed
    ? "ended"
    : chat.phase === "CONVERSATION_PHASE_ASSIGNED"
      ? assignedText
      : waitingOrOfferedText;
  const priority =
    chat.extraPriorityMinutes === 0
      ? ""
      : `priority ${signedMinutesText(chat.extraPriorityMinutes)}`;
  return [chat.queue, chat.language, state, priority].filter(Boolean).join(" · ");
}
