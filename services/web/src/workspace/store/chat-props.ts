// The props of components that show one chat.

import type { StaffChat } from "./chat/staff-chat";
import type { StaffStore } from "./staff-store";

export interface ChatProps {
  store: StaffStore;
  chat: StaffChat;
}

export interface ChatDialogProps extends ChatProps {
  close(): void;
  /** The action has ended the reader's work on the conversation. */
  onDone?(): void;
}
