// The selected chat: a header with its actions, the messages, and the text field.

import { Avatar } from "../../ui/avatar";
import { Button } from "../../ui/buttons";
import {
  BackIcon,
  InviteIcon,
  JoinIcon,
  LeaveIcon,
  TakeOverIcon,
  TransferIcon,
} from "../../ui/icons";
import { agentName } from "../agents/agent-name";
import { StaffComposer } from "../composer/staff-composer";
import { EarlierChats } from "../search/earlier-chats";
import { shortcutLabel } from "../shortcut-keys";
import type { ChatProps } from "../store/chat-props";
import type { StaffChat } from "../store/staff-chat";
import { AlarmBadges } from "../thread/alarm-badges";
import { ChatDetailsButton } from "../thread/chat-details";
import { MessageLog } from "../thread/message-log";
import { languageName } from "../thread/staff-notices";
import { SnoozedNotice } from "../tickets/snoozed-notice";
import { SnoozeIcon } from "../tickets/ticket-icons";
import type { ConsoleStore } from "./console-store";
import { t } from "./texts";

/** Actions that open a dialog first. */
export type ChatDialogName = "transfer" | "invite" | "snooze" | "end";

interface ChatPaneProps extends ChatProps<ConsoleStore> {
  openDialog(dialog: ChatDialogName): void;
}

export function ChatPane({ store, chat, openDialog }: ChatPaneProps) {
  return (
    <main class="chat-pane">
      <header class="chat-header">
        <button
          type="button"
          class="icon-button back-button"
          aria-label={t("backToList")}
          onClick={() => store.selectChat(undefined)}
        >
          <BackIcon />
        </button>
        <Avatar name={chat.visitor.name} />
        <div class="chat-title">
          <h1>{chat.visitorName}</h1>
          <p class="muted">
            {[
              store.queueTitle(chat.queue),
              languageName(chat.language),
              participantsText(store, chat),
            ]
              .filter(Boolean)
              .join(" · ")}{" "}
            <AlarmBadges alarms={chat.alarms} />
          </p>
        </div>
        <ChatActionButtons store={store} chat={chat} openDialog={openDialog} />
        <ChatDetailsButton store={store} chat={chat}>
          <EarlierChats store={store} chat={chat} />
        </ChatDetailsButton>
      </header>
      <SnoozedNotice store={store} chat={chat} />
      <MessageLog store={store} chat={chat} />
      {chat.isOpen && !chat.isReadOnly ? (
        <StaffComposer store={store} chat={chat} />
      ) : (
        <FinishedChatFooter store={store} chat={chat} />
      )}
    </main>
  );
}

const DIALOG_BUTTONS = [
  { dialog: "invite", Icon: InviteIcon, key: "I", needsAssignment: true },
  { dialog: "transfer", Icon: TransferIcon, key: "T", needsAssignment: true },
  { dialog: "snooze", Icon: SnoozeIcon, key: "P", needsAssignment: false },
  { dialog: "end", Icon: LeaveIcon, key: "E", needsAssignment: false },
] as const;

function OwnChatButtons({ chat, openDialog }: ChatPaneProps) {
  const isSnoozed = chat.role === "snoozed-assignee";
  return (
    <>
      {DIALOG_BUTTONS.filter(
        ({ dialog, needsAssignment }) =>
          !(isSnoozed && needsAssignment) && !(chat.isInInbox && dialog === "invite"),
      ).map(({ dialog, Icon, key }) => {
        const label = t(isSnoozed && dialog === "snooze" ? "changeSnooze" : dialog);
        return (
          <Button
            key={dialog}
            data-dialog={dialog}
            title={`${label} (${shortcutLabel(key)})`}
            onClick={() => openDialog(dialog)}
          >
            <Icon /> {label}
          </Button>
        );
      })}
    </>
  );
}

/** For a chat that a supervisor has opened from a list. */
function SupervisorButtons({ store, chat }: ChatProps<ConsoleStore>) {
  if (!store.isSupervisor || !chat.phase) return null;
  return (
    <>
      {chat.phase === "CONVERSATION_PHASE_ASSIGNED" && (
        <Button onClick={() => void store.joinChat(chat.id)}>
          <JoinIcon /> {t("join")}
        </Button>
      )}
      <Button onClick={() => void store.takeOverChat(chat)}>
        <TakeOverIcon /> {t("takeOver")}
      </Button>
    </>
  );
}

function ChatActionButtons({ store, chat, openDialog }: ChatPaneProps) {
  if (!chat.isOpen) return null;
  if (chat.isOwn) return <OwnChatButtons store={store} chat={chat} openDialog={openDialog} />;
  if (!chat.ticket.assignee && (chat.isInInbox || chat.ticket.snooze)) {
    return (
      <Button class="primary" onClick={() => void store.pickChat(chat.id)}>
        <TakeOverIcon /> {t("pick")}
      </Button>
    );
  }
  if (chat.isUnlisted) return <SupervisorButtons store={store} chat={chat} />;
  if (chat.role === "guest") {
    return (
      <Button onClick={() => void store.leaveChat(chat)}>
        <LeaveIcon /> {t("leave")}
      </Button>
    );
  }
  return (
    <>
      {!chat.isTransferring && !chat.ticket.snooze && !chat.isInInbox && (
        <Button class="primary" onClick={() => void store.joinChat(chat.id)}>
          <JoinIcon /> {t("join")}
        </Button>
      )}
      <Button onClick={() => store.removeChatFromList(chat)}>{t("removeFromList")}</Button>
    </>
  );
}

function FinishedChatFooter({ store, chat }: ChatProps<ConsoleStore>) {
  return (
    <footer class="finished-chat">
      <p>
        {t(
          chat.isResolved ? "chatHasEnded" : chat.isReadOnly ? "chatIsReadOnly" : "chatIsNotYours",
        )}
      </p>
      {!chat.isUnlisted && (
        <Button onClick={() => store.removeChatFromList(chat)}>{t("removeFromList")}</Button>
      )}
    </footer>
  );
}

/** Lists the other participants and the agent's own role in the chat. */
function participantsText(store: ConsoleStore, chat: StaffChat): string {
  if (chat.isResolved) return t("stateEnded");
  if (chat.isTransferring) return t("stateTransferring");
  const agent = chat.agent ?? chat.ticket.assignee;
  const names = [...(agent ? [agent] : []), ...chat.guests]
    .filter((participant) => participant.id !== store.me.id)
    .map((participant) => agentName(participant));
  const others = names.length > 0 ? t("stateWith", { names: names.join(", ") }) : "";
  if (chat.role === "guest") return [t("stateGuest"), others].filter(Boolean).join(", ");
  if (chat.role === "observer") return [t("stateReading"), others].filter(Boolean).join(", ");
  return chat.role === "none" ? t("stateNotYours") : others;
}
