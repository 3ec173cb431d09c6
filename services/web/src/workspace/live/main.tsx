// The supervisor board.

import { t } from "./texts";
import "../chat-page-styles";
import "./board.css";
import "./watched-chat.css";
import { renderStaffPage } from "../staff-page";
import { BoardStore } from "./board-store";
import { BoardView } from "./board-view";

void renderStaffPage("supervisor", {
  purpose: t("purpose"),
  createStore: (session, onSignedOut) => new BoardStore(session, onSignedOut),
  View: BoardView,
});
