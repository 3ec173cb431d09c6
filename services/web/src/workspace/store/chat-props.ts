// The props of components that show one chat.

import type { StaffChat } from "./staff-chat";
import type { StaffStore } from "./staff-store";

export interface ChatProps<Store = StaffStore> {
  store: Store;
  chat: StaffChat;
}

export interface ChatDialogProps<Store = StaffStore> extends ChatProps<Store> {
  close(): void;
}
