// The state of the agent console: the chats assigned to the agent and those that the agent has
// joined. Snoozed chats and those that the agent only looks at are followed but not listed.

import { decodeId, listDecoder } from "@frontdesk/client/decode";
import {
  createRandomId,
  type OfferPush,
  Refused,
  type ServerFrame,
  type TransferTarget,
} from "@frontdesk/client/staff";
import {
  readStoredJson,
  readStoredText,
  writeStoredJson,
  writeStoredText,
} from "../../ui/browser-storage";
import { requestErrorText } from "../store/request-error-texts";
import type { StaffChat } from "../store/staff-chat";
import type { StaffRequest } from "../store/staff-requests";
import type { StaffSession } from "../store/staff-session";
import { StaffStore } from "../store/staff-store";
import { sortByDueTime } from "../tickets/ticket-texts";
import { t } from "./texts";

const CLIENT_VERSION = "frontdesk-console/0.1.0";
const STORAGE_PREFIX = "frontdesk:console:";
/** The server lists only an agent's own chats. The page remembers those that the agent joined. */
const OBSERVED_CHATS_KEY = "frontdesk:console:observed-chats";
const SORT_ORDER_KEY = "frontdesk:console:sort-order";
/**
 * The page follows an unlisted chat for a while longer. An event that is still on its way would
 * otherwise bring the chat back as a new one.
 */
const MAX_UNLISTED_CHATS = 10;
const SETTLING_TIME_MS = 10_000;

export type ConsoleViewName = "mine" | "snoozed" | "queue" | "all";

export class ConsoleStore extends StaffStore {
  #observedChatIds =
    readStoredJson("sessionStorage", OBSERVED_CHATS_KEY, listDecoder(decodeId)) ?? [];

  view: ConsoleViewName = "mine";
  sortsByDueTime = readStoredText("localStorage", SORT_ORDER_KEY) === "due";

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

  /** Open chats by due time, or else in order of arrival, so that their numbers do not change. */
  get openChats(): StaffChat[] {
    const chats = this.#listedChats.filter((chat) => chat.isOpen);
    return this.sortsByDueTime ? sortByDueTime(chats, (chat) => chat.ticket.dueTimes) : chats;
  }

  /** Resolved chats, until they are removed from the list. */
  get finishedChats(): StaffChat[] {
    return this.#listedChats.filter((chat) => chat.isResolved);
  }

  /** Chats that go on without the agent, until they are removed from the list. */
  get handedOnChats(): StaffChat[] {
    return this.#listedChats.filter((chat) => !chat.isOpen && !chat.isResolved);
  }

  get #listedChats(): StaffChat[] {
    return [...this.chats.values()].filter((chat) => !chat.isUnlisted);
  }

  /** Changes whenever this page learns that a chat was snoozed or has woken. */
  get snoozeChangeKey(): string {
    const snoozes = [...this.chats.values()].map(
      ({ id, ticket }) => ticket.snooze && id + ticket.snooze.until,
    );
    return [...snoozes.filter(Boolean).sort(), ...this.offers.map((offer) => offer.offerId)].join();
  }

  // ---- Actions of the agent -----------------------------------------------

  showView(view: ConsoleViewName): void {
    this.view = view;
    // A telephone shows either the list or a chat, so the agent chooses the chat.
    this.selectChat(undefined);
  }

  toggleSortOrder(): void {
    this.sortsByDueTime = !this.sortsByDueTime;
    const order = this.sortsByDueTime ? "due" : "";
    writeStoredText("localStorage", SORT_ORDER_KEY, order);
    this.notifyChange();
  }

  /** Shows any conversation without adding it to the agent's list. */
  openConversation(id: string, headSeq: number): void {
    const known = this.chats.get(id);
    if (!known || (known.isUnlisted && id !== this.selectedChatId)) {
      // The server may have ended an earlier subscription.
      if (known) this.#forgetChat(id);
      this.getOrCreateChat(id).isUnlisted = true;
      this.observeChat(id, headSeq);
    }
    this.selectChat(id);
  }

  override openStaffRequest(request: StaffRequest): void {
    if (this.chats.get(request.conversationId)?.isUnlisted)
      this.#forgetChat(request.conversationId);
    super.openStaffRequest(request);
  }

  override async acceptOffer(offer: OfferPush): Promise<void> {
    await super.acceptOffer(offer);
    if (this.selectedChatId === offer.conversationId) this.view = "mine";
    this.notifyChange();
  }

  async pickChat(conversationId: string): Promise<void> {
    try {
      this.followChatFromState(await this.session.call("PickConversation", { conversationId }));
      this.view = "mine";
      this.selectChat(conversationId);
    } catch (error) {
      if (error instanceof Refused && error.code === "ERROR_CODE_FAILED_PRECONDITION")
        this.showToast(t("pickFailed"));
      else this.showToast(requestErrorText(error));
    }
  }

  /** Snoozes a chat and goes on to the next one; false when it failed. */
  async snoozeChat(chat: StaffChat, untilMs: number | undefined): Promise<boolean> {
    const wasAssigned = chat.role === "assignee";
    const succeeded = await this.actions.snoozeConversation(chat, untilMs);
    if (succeeded && wasAssigned && this.selectedChatId === chat.id)
      this.selectChat(this.openChats.find((other) => other !== chat)?.id);
    return succeeded;
  }

  resolveChat(chat: StaffChat): void {
    this.client.addToOutbox(createRandomId(), chat.id, { resolve: { conversationId: chat.id } });
  }

  /** Removes a finished or read-only chat from the list. */
  removeChatFromList(chat: StaffChat): void {
    this.#forgetChat(chat.id);
    if (this.selectedChatId === chat.id) this.selectChat(this.openChats[0]?.id);
    this.notifyChange();
  }

  #forgetChat(id: string): void {
    this.chats.delete(id);
    this.client.unfollowConversation(id);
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
    const answer = await this.session.call("GetWaitingCount", {}).catch(() => undefined);
    this.waitingCount = this.isOnline ? 0 : (answer?.waiting ?? 0);
    this.notifyChange();
  }

  // ---- Messages from the server -------------------------------------------

  protected override onConnected(): void {
    void this.#loadChats();
  }

  protected override handlePush(frame: ServerFrame): void {
    const id = frame.assignment?.conversationId;
    if (id && !this.chats.get(id)?.isOwn) {
      // The server may have ended an earlier subscription.
      this.client.unfollowConversation(id);
      this.client.follower.followConversation(id, this.chats.get(id)?.events.at(-1)?.seq ?? 0);
    }
    super.handlePush(frame);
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
      const agent = state.phase === "CONVERSATION_PHASE_INBOX" ? state.assignee : state.agent;
      const isParticipant = [agent, ...(state.guests ?? [])].some(
        (participant) => participant?.id === this.me.id,
      );
      if (isParticipant) this.followChatFromState(state);
    }
    for (const id of this.#observedChatIds) if (!this.chats.has(id)) this.observeChat(id, 0);
    this.isLoaded = true;
    if (this.view === "mine") this.selectedChatId ??= this.openChats[0]?.id;
    this.markSelectedChatRead();
    this.notifyChange();
  }

  protected override notifyChange(): void {
    if (this.isLoaded) {
      this.#updateUnlistedChats();
      this.#storeObservedChats();
    }
    super.notifyChange();
  }

  /** A chat leaves the agent's list when it is snoozed, and enters it when the agent takes or joins it. */
  #updateUnlistedChats(): void {
    const unlisted: StaffChat[] = [];
    for (const chat of this.chats.values()) {
      const { role } = chat;
      if (role === "snoozed-assignee") chat.isUnlisted = chat.isObserving = true;
      else if (chat.isUnlisted && (role === "assignee" || role === "guest"))
        chat.isUnlisted = chat.isObserving = false;
      if (chat.isUnlisted && chat.id !== this.selectedChatId) unlisted.push(chat);
    }
    // A chat that was snoozed just now may still get events, although it arrived long ago.
    const isSettled = (chat: StaffChat) =>
      this.serverTimeMs() - chat.lastEventAt > SETTLING_TIME_MS;
    for (const chat of unlisted.slice(0, -MAX_UNLISTED_CHATS).filter(isSettled))
      this.#forgetChat(chat.id);
  }

  #storeObservedChats(): void {
    const chatIds = this.openChats
      .filter((chat) => chat.role !== "assignee")
      .map((chat) => chat.id);
    if (chatIds.join() === this.#observedChatIds.join()) return;
    this.#observedChatIds = chatIds;
    writeStoredJson("sessionStorage", OBSERVED_CHATS_KEY, chatIds);
  }
}
