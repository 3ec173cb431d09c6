// The agent console.

import { t } from "./texts";
import "../ui/base.css";
import "../staff/theme.css";
import "../staff/dialogs.css";
import "../staff/agents/agent-status-menu.css";
import "../staff/offers/offers.css";
import "../ui/messages.css";
import "../ui/emoji-picker.css";
import "../staff/chat/messages.css";
import "../staff/chat/chat-details.css";
import "../staff/chat/chat-pane.css";
import "../staff/tickets/tickets.css";
import "./sidebar.css";
import "./console.css";
import { renderStaffPage } from "../staff/staff-page";
import { ConsoleStore } from "./console-store";
import { ConsoleView } from "./console-view";

void renderStaffPage("console", {
  purpose: t("purpose"),
  createStore: (session, onSignedOut) => new ConsoleStore(session, onSignedOut),
  View: ConsoleView,
});
