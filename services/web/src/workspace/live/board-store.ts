// The state of the supervisor's board: queues, agents and conversations from the server, and the
// watched conversation. It renders nothing.

import type { BoardPush, ConversationState, ServerFrame } from "@frontdesk/client/staff";
import type { StaffChat } from "../store/staff-chat";
import type { StaffSession } from "../store/staff-session";
import { StaffStore } from "../store/staff-store";
import { type ConversationFilter, NO_FILTER } from "./board-data";

const CLIENT_VERSION = "frontdesk-supervisor/0.1.0";
const STORAGE_PREFIX = "frontdesk:supervisor:";

export class BoardStore extends StaffStore {
  /** The latest push; undefined before the first one. */
  latestBoard: BoardPush | undefined;
  /** Selects the listed conversations. */
  filter: ConversationFilter = NO_FILTER;

  constructor(session: StaffSession, onSignedOut: (reason: string | undefined) => void) {
    super({
      session,
      clientVersion: CLIENT_VERSION,
      storagePrefix: STORAGE_PREFIX,
      followNewConversations: false,
      onSignedOut,
    });
  }

  // ---- Displayed state ----------------------------------------------------

  /** Whether the server refused the board, which only supervisors may see. */
  get isAccessDenied(): boolean {
    return Boolean(this.me.id) && !this.isSupervisor;
  }

  /** The board's entry for the watched conversation, if there is one. */
  get watchedConversationState(): ConversationState | undefined {
    return this.latestBoard?.conversations?.find(
      (conversation) => conversation.conversationId === this.selectedChatId,
    );
  }

  // ---- Actions of the supervisor ------------------------------------------

  /** Shows one conversation live. The server records this in the audit log. */
  watchChat(state: ConversationState): void {
    if (state.conversationId === this.selectedChatId) return;
    this.followChatFromState(state);
    this.selectChat(state.conversationId);
  }

  stopWatchingChat(): void {
    this.selectChat(undefined);
  }

  /**
   * Only one conversation is watched at a time. Conversations that the supervisor has joined are
   * still followed.
   */
  override selectChat(id: string | undefined): void {
    const previousChat = this.selectedChat;
    super.selectChat(id);
    if (
      !previousChat ||
      previousChat.id === id ||
      (previousChat.isOpen && previousChat.role !== "observer")
    )
      return;
    this.chats.delete(previousChat.id);
    this.client.unfollowConversation(previousChat.id);
  }

  updateFilter(filter: Partial<ConversationFilter>): void {
    this.filter = { ...this.filter, ...filter };
    this.notifyChange();
  }

  // ---- Messages from the server -------------------------------------------

  protected override onConnected(): void {
    if (this.isSupervisor) void this.actions.sendUntilAnswered({ watchBoard: { enabled: true } });
    this.isLoaded = true;
  }

  protected override getOrCreateChat(id: string): StaffChat {
    const chat = super.getOrCreateChat(id);
    chat.isWatching = true;
    return chat;
  }

  protected override handlePush(frame: ServerFrame): void {
    if (frame.board) this.latestBoard = frame.board;
    super.handlePush(frame);
  }
}
