// The watched conversation with its live events and the supervisor's actions.

import { useCallback, useState } from "preact/hooks";
import { Button, IconButton } from "../../ui/buttons";
import {
  CloseIcon,
  EyeIcon,
  JoinIcon,
  LeaveIcon,
  PriorityIcon,
  ReleaseIcon,
  TakeOverIcon,
} from "../../ui/icons";
import { agentName } from "../agents/agent-name";
import { StaffComposer } from "../composer/staff-composer";
import type { ChatProps } from "../store/chat-props";
import type { StaffChat } from "../store/staff-chat";
import { AlarmBadges } from "../thread/alarm-badges";
import { ChatDetailsButton } from "../thread/chat-details";
import { MessageLog } from "../thread/message-log";
import { languageName } from "../thread/staff-notices";
import { SnoozedNotice } from "../tickets/snoozed-notice";
import { priorityText } from "../tickets/ticket-texts";
import type { BoardStore } from "./board-store";
import { PriorityDialog, ReleaseDialog } from "./supervisor-dialogs";
import { t } from "./texts";

type SupervisorDialogName = "priority" | "release" | undefined;

export function WatchedChat({ store, chat }: ChatProps<BoardStore>) {
  const [dialog, setDialog] = useState<SupervisorDialogName>();
  const close = useCallback(() => setDialog(undefined), []);
  return (
    <section class="watched-chat chat-pane" aria-label={t("chatWith", { name: chat.visitorName })}>
      <header class="chat-header">
        <div class="chat-title">
          <h2>{chat.visitorName}</h2>
          <p class="muted">
            {watchedChatStateText(store, chat)} <AlarmBadges alarms={chat.alarms} />
          </p>
        </div>
        <ChatDetailsButton store={store} chat={chat} />
        <IconButton
          Icon={CloseIcon}
          label={t("stopWatching")}
          title={`${t("stopWatching")} (Esc)`}
          onClick={() => store.stopWatchingChat()}
        />
      </header>
      <SupervisorActionButtons store={store} chat={chat} openDialog={setDialog} />
      {chat.role === "observer" && (
        <p class="watching-notice muted">
          <EyeIcon /> {t("watchingNotice")}
        </p>
      )}
      <SnoozedNotice store={store} chat={chat} />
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
}: ChatProps<BoardStore> & { openDialog(dialog: SupervisorDialogName): void }) {
  if (!chat.isOpen) return null;
  const { role } = chat;
  const isAssigned = chat.phase === "CONVERSATION_PHASE_ASSIGNED";
  return (
    <div class="supervisor-actions" role="toolbar" aria-label={t("supervisorActions")}>
      {role === "observer" && isAssigned && (
        <Button onClick={() => void store.joinChat(chat.id)}>
          <JoinIcon /> {t("join")}
        </Button>
      )}
      {role === "guest" && (
        <Button onClick={() => void store.leaveChat(chat)}>
          <LeaveIcon /> {t("leave")}
        </Button>
      )}
      {role !== "assignee" && (
        <Button onClick={() => void store.takeOverChat(chat)}>
          <TakeOverIcon /> {t("takeOver")}
        </Button>
      )}
      {isAssigned && (
        <Button onClick={() => openDialog("release")}>
          <ReleaseIcon /> {t("putBack")}
        </Button>
      )}
      {!isAssigned && (
        <Button onClick={() => openDialog("priority")}>
          <PriorityIcon /> {t("priority")}
        </Button>
      )}
      {chat.isOwn && (
        <a class="secondary" href="../console/">
          {t("continueInConsole")}
        </a>
      )}
    </div>
  );
}

function EndedChatFooter({ store, chat }: ChatProps<BoardStore>) {
  return (
    <footer class="finished-chat">
      <p>{chat.isResolved ? t("chatHasEnded") : t("chatIsHidden")}</p>
      <Button onClick={() => store.stopWatchingChat()}>{t("stopWatching")}</Button>
    </footer>
  );
}

/** The queue, the language, the agents or the place in the queue, and the priority. */
function watchedChatStateText(store: BoardStore, chat: StaffChat): string {
  const position = store.watchedConversationState?.queuePosition?.position ?? 0;
  const waitingText = position > 0 ? t("stateWaitingAt", { position }) : t("stateWaiting");
  const waitingOrOfferedText =
    chat.phase === "CONVERSATION_PHASE_OFFERED" ? t("stateOffered") : waitingText;
  const assignedText = chat.agent
    ? t("stateWith", { names: [chat.agent, ...chat.guests].map(agentName).join(", ") })
    : "";
  const state = chat.isResolved
    ? t("stateEnded")
    : chat.phase === "CONVERSATION_PHASE_ASSIGNED"
      ? assignedText
      : chat.ticket.snooze
        ? t("stateSnoozed")
        : waitingOrOfferedText;
  const priority =
    chat.extraPriorityMinutes === 0
      ? ""
      : t("statePriority", { minutes: priorityText(store.welcome, chat.extraPriorityMinutes) });
  return [store.queueTitle(chat.queue), languageName(chat.language), state, priority]
    .filter(Boolean)
    .join(" · ");
}
