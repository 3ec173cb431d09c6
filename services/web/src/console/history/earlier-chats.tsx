// The visitor's earlier chats, as a section of the details column.

import type { StaffChat } from "../../staff/staff-chat";
import type { ConsoleStore } from "../console-store";

export function EarlierChats(_props: { store: ConsoleStore; chat: StaffChat }) {
  return null;
}
