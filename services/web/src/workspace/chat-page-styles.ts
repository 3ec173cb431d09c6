// The styles that the console and the board share. Later files override earlier ones.

import "../ui/base.css";
import "./theme.css";
import "./dialogs.css";
import "./agents/agent-status-menu.css";
import "./offers/offers.css";
import "../ui/messages.css";
import "../ui/emoji-picker.css";
import "./thread/messages.css";
import "./thread/chat-details.css";
import "./thread/chat-pane.css";
import "./tickets/tickets.css";
