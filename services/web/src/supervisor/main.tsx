// The supervisor board.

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
import "./board.css";
import "./watched-chat.css";
import { renderStaffPage } from "../staff/staff-page";
import { BoardStore } from "./board-store";
import { BoardView } from "./board-view";

void renderStaffPage("supervisor", {
  purpose: t("purpose"),
  createStore: (session, onSignedOut) => new BoardStore(session, onSignedOut),
  View: BoardView,
});
