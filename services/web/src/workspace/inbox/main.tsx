// The agent console.

import { t } from "./texts";
import "../chat-page-styles";
import "./sidebar.css";
import "./console.css";
import { renderStaffPage } from "../staff-page";
import { ConsoleStore } from "./console-store";
import { ConsoleView } from "./console-view";

void renderStaffPage("console", {
  purpose: t("purpose"),
  createStore: (session, onSignedOut) => new ConsoleStore(session, onSignedOut),
  View: ConsoleView,
});
