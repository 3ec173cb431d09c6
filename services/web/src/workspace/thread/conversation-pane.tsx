// One conversation with its header, thread and composer, in any state and for any role.

import type { ConversationState } from "@frontdesk/client/staff";
import { EyeOffIcon, MessageCircleIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useReplyReaders } from "../addresses/reply-readers";
import { StaffComposer } from "../composer/staff-composer";
import { useCustomer } from "../customers/use-customer";
import { EmptyState } from "../kit";
import { useCommands } from "../navigation/commands";
import { lazyComponent } from "../navigation/lazy";
import { useCustomerName } from "../store/customer-name";
import type { StaffChat } from "../store/staff-chat";
import { useChat, useStaffStore } from "../store/use-workspace";
import { listConversationActions, sendAndResolve } from "./actions/conversation-actions";
import type { DialogName } from "./actions/conversation-dialog";
import { ActionButton, ConversationHeader, SubjectLine } from "./conversation-header";
import { ConversationStatus } from "./conversation-status";
import { useLinkedChats } from "./linked-chats";
import { MessageLog } from "./message-log";
import { t } from "./texts";
import "../../ui/messages.css";
import "./conversation-pane.css";
import "./messages.css";

const ConversationDialog = lazyComponent(() => import("./actions/conversation-dialog"));

export interface ConversationPaneProps {
  conversationId: string;
  /** The row of a list, which shows until the server has answered. */
  state?: ConversationState;
  headerEnd?: ComponentChildren;
  onBack?(): void;
  /** The reader has resolved, snoozed, transferred or removed the conversation. */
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
      <ConversationHeader {...parts} readers={readers} onBack={onBack} headerEnd={headerEnd} />
      {!isHidden && <SubjectLine {...parts} />}
      {isHidden ? (
        <EmptyState
          Icon={canPick ? MessageCircleIcon : EyeOffIcon}
          title={canPick ? t("waitsInChat", { name: chat.visitorName }) : t("notAvailable")}
          action={<ActionButton actions={actions} name="pick" class="primary" />}
        >
          {canPick ? state?.lastCustomerMessage : t("notAvailableHint")}
        </EmptyState>
      ) : (
        <MessageLog {...parts} />
      )}
      <div class="conversation-foot">
        {!isHidden && <ConversationStatus {...parts} />}
        {(chat.allowedModes.length > 0 || chat.draft !== "") && (
          <StaffComposer
            sendAndResolve={() => sendAndResolve({ store, chat, openDialog, onDone })}
            store={store}
            chat={chat}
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
