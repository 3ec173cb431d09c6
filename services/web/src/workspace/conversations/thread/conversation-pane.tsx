// One conversation with its header, thread and composer, in any state and for any role.

import type { ConversationState } from "@frontdesk/client/staff";
import { EyeOffIcon, MessageCircleIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useReplyReaders } from "../../customers/addresses/reply-readers";
import { useCustomer } from "../../customers/records/use-customer";
import { EmptyState } from "../../kit";
import { findHandOver } from "../../knowledge/copilot/chat-facts";
import { useCommands } from "../../navigation/commands";
import { lazyComponent } from "../../navigation/lazy";
import { listUnsentReplies } from "../../store/actions/scheduled-replies";
import { useCustomerName } from "../../store/chat/customer-name";
import type { StaffChat } from "../../store/chat/staff-chat";
import type { ChatProps } from "../../store/chat-props";
import { useChat, useStaffStore } from "../../store/use-workspace";
import { StaffComposer } from "../composer/staff-composer";
import { listConversationActions, sendAndResolve } from "./actions/conversation-actions";
import type { DialogName } from "./actions/conversation-dialog";
import { ActionButton, ConversationHeader } from "./conversation-header";
import { useLinkedChats } from "./linked-chats";
import { MessageLog } from "./messages/message-log";
import { t } from "./texts";
import "../../../ui/thread/messages.css";
import "./conversation-pane.css";
import "./messages/messages.css";

const ConversationDialog = lazyComponent(() => import("./actions/conversation-dialog"));
const ConversationNotices = lazyComponent(() => import("./notices/conversation-notices"));
const ActionApproval = lazyComponent(() => import("../../knowledge/approval/action-approval"));
const UnsentReplies = lazyComponent(() => import("../sending/unsent-replies"));
const HandOverSummary = lazyComponent(async () => ({
  default: (await import("../../knowledge/copilot/panels")).HandOverSummary,
}));

export interface ConversationPaneProps {
  conversationId: string;
  /** The row of a list, which shows until the server has answered. */
  state?: ConversationState;
  headerEnd?: ComponentChildren;
  onBack?(): void;
  /** The reader has resolved, snoozed, moved, transferred or removed the conversation. */
  onDone?(): void;
}

/** The key keeps a dialog or the editor's history from reaching the next conversation. */
export function ConversationPane(props: ConversationPaneProps) {
  const chat = useChat(props.conversationId, props.state);
  return chat && <ChatPane key={chat.id} {...props} chat={chat} />;
}

function ChatPane({
  chat,
  state,
  onBack,
  headerEnd,
  ...props
}: ConversationPaneProps & { chat: StaffChat }) {
  const store = useStaffStore();
  const [dialog, openDialog] = useState<DialogName>();
  const [chipPlace, setChipPlace] = useState<HTMLElement | null>(null);
  // The reader may have moved on while the server answered.
  const onDone = () => void (store.chats.selected === chat && props.onDone?.());
  const actions = listConversationActions({ store, chat, openDialog, onDone });
  useCommands(t("conversation"), actions);
  useEffect(() => void ConversationDialog.preload(), []);
  useCustomer(chat.events.length > 0 && !chat.isErased ? chat.visitor.id : undefined);
  useCustomerName(chat.visitor);
  const readers = useReplyReaders(chat);
  const parts = { store, chat, actions, linkedChats: useLinkedChats(store, chat) };
  const isHidden = chat.isInaccessible && chat.events.length === 0;
  const canPick = actions.some(({ id }) => id === "pick");
  return (
    <section class="conversation-pane" aria-label={t("conversation")}>
      <ConversationHeader {...parts} {...{ onBack, headerEnd, setChipPlace }} />
      {isHidden ? (
        <EmptyState
          Icon={canPick ? MessageCircleIcon : EyeOffIcon}
          title={canPick ? t("waitsInChat", { name: chat.visitorName }) : t("notAvailable")}
          action={<ActionButton actions={actions} name="pick" class="primary" />}
        >
          {canPick ? state?.lastCustomerMessage : t("notAvailableHint")}
        </EmptyState>
      ) : (
        <MessageLog {...parts}>
          <ThreadEnd store={store} chat={chat} />
        </MessageLog>
      )}
      <div class="conversation-foot">
        {!isHidden && <ConversationNotices {...parts} {...{ readers, openDialog, chipPlace }} />}
        {(chat.allowedModes.length > 0 || chat.draft !== "") && (
          <StaffComposer
            sendAndResolve={() => sendAndResolve({ store, chat, openDialog, onDone })}
            store={store}
            chat={chat}
            linkedChats={parts.linkedChats}
            readers={readers}
          />
        )}
      </div>
      {dialog && (
        <ConversationDialog
          store={store}
          chat={chat}
          name={dialog}
          onDone={onDone}
          close={() => openDialog(undefined)}
        />
      )}
    </section>
  );
}

/** These scroll with the messages, so they take no room from the thread. */
function ThreadEnd(props: ChatProps) {
  const { store, chat } = props;
  const handOver = findHandOver(chat, store.me.id);
  return (
    <>
      {handOver && <HandOverSummary key={handOver} {...props} upToSeq={handOver} />}
      {chat.actionToApprove && chat.allowedModes.length > 0 && (
        <ActionApproval {...props} pending={chat.actionToApprove} />
      )}
      {[chat, ...chat.mergedChats]
        .filter((one) => listUnsentReplies({ store, chat: one }).length > 0)
        .map((one) => (
          <UnsentReplies key={one.id} store={store} chat={one} />
        ))}
    </>
  );
}
