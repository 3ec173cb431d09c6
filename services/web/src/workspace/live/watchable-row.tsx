// A table's row for a conversation. A click on the visitor's name shows the conversation.

import type { ConversationState } from "@frontdesk/client/staff";
import type { ComponentChildren } from "preact";
import { visitorDisplayName } from "../store/staff-chat";
import type { BoardStore } from "./board-store";
import { SelectableRow } from "./board-table";
import { t } from "./texts";

interface WatchableRowProps {
  store: BoardStore;
  state: ConversationState;
  nameDetails: ComponentChildren;
  children: ComponentChildren;
}

export function WatchableRow({ store, state, ...content }: WatchableRowProps) {
  const isSelected = state.conversationId === store.selectedChatId;
  return (
    <SelectableRow
      {...content}
      isSelected={isSelected}
      name={visitorDisplayName(state.visitor, state.conversationId)}
      title={t("watch")}
      toggle={() => (isSelected ? store.stopWatchingChat() : store.watchChat(state))}
    />
  );
}
