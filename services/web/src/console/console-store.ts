// The state of the agent console: the chats assigned to the agent and those that the agent has
// joined.

import { decodeDouble, decodeId, listDecoder, messageDecoder } from "@frontdesk/client/decode";
import { createRandomId, type TransferTarget } from "@frontdesk/client/staff";
import type { StaffChat } from "../staff/staff-chat";
import { fetchAsStaff } from "../staff/staff-http";
import type { StaffSession } from "../staff/staff-session";
import { StaffStore } from "../staff/staff-store";
import { getBrowserStorage, readStoredJson, writeStoredJson } from "../ui/browser-storage";

const CLIENT_VERSION = "frontdesk-console/0.1.0";
const STORAGE_PREFIX = "frontdesk:console:";
/** The server lists only an agent's own chats. The page remembers those that the agent joined. */
const OBSERVED_CHATS_KEY = "frontdesk:console:observed-chats";

const decodeWaitingCount = messageDecoder({ waiting: decodeDouble });

export type ConsoleViewName = "mine" | "parked" | "queue" | "all";

export class ConsoleStore extends StaffStore {
  #observedChatIds =
    readStoredJson(
      getBrowserStorage("sessionStorage"),
      OBSERVED_CHATS_KEY,
      listDecoder(decodeId),
    ) ?? [];

  /** A chat that the agent only looks at. It is dropped when the agent selects another one. */
  #previewedChatId: string | undefined;

  view: ConsoleViewName = "mine";

  /** Visitors who wait in the agent's queues. Only current while the agent is not online. */
  waitingCount = 0;

  constructor(session: StaffSession, onSignedOut: (reason: string | undefined) => void) {
    super({
      session,
      clientVersion: CLIENT_VERSION,
      storagePrefix: STORAGE_PREFIX,
      followNewConversations: true,
      onSignedOut,
    });
  }

  // ---- Displayed state ----------------------------------------------------

  get isOnline(): boolean {
    return this.agentState.status === "AGENT_STATUS_ONLINE";
  }

  /** Open chats in order of arrival, so that their numbers do not change. */
  get openChats(): StaffChat[] {
    return this.#listedChats.filter((chat) => chat.isOpen);
  }

  /** Closed chats, until they are removed from the list. */
  get finishedChats(): StaffChat[] {
    return this.#listedChats.filter((chat) => chat.isClosed);
  }

  /** Chats that go on without the agent, until they are removed from the list. */
  get handedOnChats(): StaffChat[] {
    return this.#listedChats.filter((chat) => !chat.isOpen && !chat.isClosed);
  }

  get #listedChats(): StaffChat[] {
    return [...this.chats.values()].filter((chat) => !this.isPreviewed(chat));
  }

  isPreviewed(chat: StaffChat): boolean {
    return chat.id === this.#previewedChatId;
  }

  // ---- Actions of the agent -----------------------------------------------

  showView(view: ConsoleViewName): void {
    this.view = view;
    this.selectChat(view === "mine" ? this.openChats[0]?.id : undefined);
  }

  /** Shows any conversation without adding it to the agent's list. */
  openConversation(id: string, headSeq: number): void {
    const isNew = !this.chats.has(id);
    this.selectChat(id);
    if (!isNew) return;
    this.#previewedChatId = id;
    this.observeChat(id, headSeq);
  }

  override selectChat(id: string | undefined): void {
    const previewedId = this.#previewedChatId;
    if (previewedId !== undefined && previewedId !== id) {
      this.#previewedChatId = undefined;
      this.chats.delete(previewedId);
      this.client.unfollowConversation(previewedId);
    }
    super.selectChat(id);
  }

  closeChat(chat: StaffChat): void {
    this.client.addToOutbox(createRandomId(), chat.id, { close: { conversationId: chat.id } });
  }

  /** Removes a finished or read-only chat from the list. */
  removeChatFromList(chat: StaffChat): void {
    this.chats.delete(chat.id);
    this.client.unfollowConversation(chat.id);
    if (this.selectedChatId === chat.id) this.selectChat(this.openChats[0]?.id);
    this.notifyChange();
  }

  /** Transfers a chat; false when it failed. */
  async transferChat(
    chat: StaffChat,
    target: TransferTarget,
    note: string,
    warm: boolean,
  ): Promise<boolean> {
    const succeeded = await this.actions.transferConversation(chat.id, target, note, warm);
    if (succeeded) chat.markAsLeft(warm);
    this.notifyChange();
    return succeeded;
  }

  /** Offers tell an agent who is online; all others ask the server. */
  async loadWaitingCount(): Promise<void> {
    if (this.client.state.connection !== "online") return;
    const answer = await fetchAsStaff(this.session, "/v1/agent/waiting", decodeWaitingCount);
    this.waitingCount = this.isOnline ? 0 : (answer?.waiting ?? 0);
    this.notifyChange();
  }

  // ---- Messages from the server -------------------------------------------

  protected override onConnected(): void {
    void this.#loadChats();
  }

  async #loadChats(): Promise<void> {
    const reply = await this.actions.sendUntilAnswered({ listConversations: { limit: 100 } });
    if (!reply) return;
    const states = reply.conversationList?.conversations ?? [];
    const ownChatIds = new Set(states.map((state) => state.conversationId));
    // Chats that were transferred while this page was disconnected.
    for (const chat of this.openChats) {
      if (chat.role === "assignee" && !ownChatIds.has(chat.id)) chat.markAsLeft(false);
    }
    // The server lists the newest chat first; the page numbers chats from the oldest.
    for (const state of states.toReversed()) {
      if (state.offer) this.offerList.addOffer(state.offer);
      const isParticipant = [state.agent, ...(state.guests ?? [])].some(
        (participant) => participant?.id === this.me.id,
      );
      if (isParticipant) this.followChatFromState(state);
    }
    for (const id of this.#observedChatIds) if (!this.chats.has(id)) this.observeChat(id, 0);
    this.isLoaded = true;
    this.selectedChatId ??= this.openChats[0]?.id;
    this.markSelectedChatRead();
    this.notifyChange();
  }

  protected override notifyChange(): void {
    // An agent who takes or joins a previewed chat keeps it.
    if (this.chats.get(this.#previewedChatId ?? "")?.canReply) this.#previewedChatId = undefined;
    if (this.isLoaded) this.#storeObservedChats();
    super.notifyChange();
  }

  #storeObservedChats(): void {
    const chatIds = this.openChats
      .filter((chat) => chat.role !== "assignee")
      .map((chat) => chat.id);
    if (chatIds.join() === this.#observedChatIds.join()) return;
    this.#observedChatIds = chatIds;
    writeStoredJson(getBrowserStorage("sessionStorage"), OBSERVED_CHATS_KEY, chatIds);
  }
}
