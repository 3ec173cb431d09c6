// The common state of the staff's pages: the connection, the own status, offers, requests from
// colleagues, followed conversations and the actions on them. It renders nothing.

import {
  type AgentState,
  type AgentStatus,
  ChatClient,
  type ConnectionState,
  type ConversationEvent,
  type ConversationState,
  FileTransfer,
  isMessageRequest,
  JsonStore,
  type OfferPush,
  type OutboxEntry,
  OutboxStore,
  type Participant,
  type Refused,
  type ServerFrame,
  type Welcome,
} from "@frontdesk/client/staff";
import { ConnectionWarning } from "../../ui/connection-warning";
import { ObservableStore } from "../../ui/observable-store";
import { OwnAgentStatus } from "../agents/own-agent-status";
import type { StatusChoice } from "../agents/status-choice";
import { Notifier } from "../offers/notifier";
import { OfferList } from "../offers/offer-list";
import { t } from "../texts";
import { StoredDrafts, takeDraft } from "./chat-drafts";
import { getRequestKind, StaffActions } from "./staff-actions";
import { type ComposerMode, isVisitorMessage, StaffChat } from "./staff-chat";
import { type StaffRequest, StaffRequestList, staffRequestTitle } from "./staff-requests";
import type { StaffSession } from "./staff-session";
import { readTokenClaims } from "./token-claims";

const CONNECTION_WARNING_DELAY_MS = 2_000;
const TOAST_DURATION_MS = 7_000;
/** Only newer messages cause a notification. */
const MAX_NOTIFIED_MESSAGE_AGE_MS = 7_000;
/** Longer conversations are loaded from near their end. Older events are loaded on demand. */
const MAX_FULLY_LOADED_EVENTS = 200;
const RECENT_EVENTS_TO_LOAD = 100;

export interface StaffStoreOptions {
  session: StaffSession;
  /** Name and version of the program, for the server's logs. */
  clientVersion: string;
  storagePrefix: string;
  /** Whether to follow a conversation when the server sends its first event. */
  followNewConversations: boolean;
  onSignedOut(reason: string | undefined): void;
}

export abstract class StaffStore extends ObservableStore {
  readonly notifier = new Notifier(() => this.notifyChange());
  readonly offerList = new OfferList({
    notifier: this.notifier,
    serverTimeMs: () => this.serverTimeMs(),
    onChange: () => this.notifyChange(),
  });
  readonly session: StaffSession;
  readonly fileTransfer: FileTransfer;
  welcome: Welcome | undefined;
  #drafts: StoredDrafts | undefined;
  readonly actions: StaffActions;
  protected readonly client: ChatClient;
  protected readonly chats = new Map<string, StaffChat>();
  readonly #connectionWarning = new ConnectionWarning(CONNECTION_WARNING_DELAY_MS, () =>
    this.notifyChange(),
  );
  readonly #onSignedOut: StaffStoreOptions["onSignedOut"];
  readonly #staffRequestList = new StaffRequestList();
  readonly #ownStatus = new OwnAgentStatus();
  #toastTimer: ReturnType<typeof setTimeout> | undefined;

  me: Participant = { kind: "PARTICIPANT_KIND_AGENT" };
  site = "";
  /** Part of the own picture's address after a change, so that the page loads it again. */
  ownPictureChangedAt = 0;
  selectedChatId: string | undefined;
  /** Whether the page's list has been loaded at least once. */
  isLoaded = false;
  /** A short message about a failed action. */
  toastText: string | undefined;

  constructor(options: StaffStoreOptions) {
    super();
    this.session = options.session;
    this.#onSignedOut = options.onSignedOut;
    this.fileTransfer = new FileTransfer(options.session.baseUrl, options.session);
    this.client = new ChatClient({
      baseUrl: options.session.baseUrl,
      program: options.clientVersion,
      tokenSource: options.session,
      outboxStore: new OutboxStore(new JsonStore("session", options.storagePrefix)),
      followNewConversations: options.followNewConversations,
      handlers: {
        onConnectionState: (status) => this.#handleConnectionState(status),
        onWelcome: (welcome) => this.#handleWelcome(welcome),
        onEvent: (event) => this.#handleEvent(event),
        onConversationState: (state) => {
          this.applyConversationState(state);
          // Only this state is sure to have it; those in lists are not.
          this.chats.get(state.conversationId)?.setVisitorLeftAt(state.visitorLeftAt);
        },
        onConversationAccessLost: (id) => this.#handleConversationAccessLost(id),
        onConversationReplay: (id) => this.#handleConversationReplay(id),
        onPush: (frame) => this.handlePush(frame),
        onOutboxChanged: () => this.notifyChange(),
        onRequestRefused: (entry, error) => this.#handleRefusedRequest(entry, error),
      },
    });
    this.actions = new StaffActions({
      sendRequest: (request) => this.client.sendRequest(request),
      showToast: (text) => this.showToast(text),
      onChange: () => this.notifyChange(),
    });
    this.client.outbox.restoreEntries();
    document.addEventListener("visibilitychange", () => this.markSelectedChatRead());
    window.addEventListener("focus", () => this.markSelectedChatRead());
    this.client.connect();
  }

  // ---- Displayed state ----------------------------------------------------

  /** Offers that can still be accepted. The most urgent comes first. */
  get offers(): OfferPush[] {
    return this.offerList.openOffers;
  }

  /** Requests from colleagues. The newest comes first. */
  get staffRequests(): readonly StaffRequest[] {
    return this.#staffRequestList.requests;
  }

  get agentState(): AgentState {
    return this.#ownStatus.agentState;
  }

  /** Whether the server has set the agent to Away after missed offers. */
  get wasSetToAway(): boolean {
    return this.#ownStatus.wasSetToAway;
  }

  get isSupervisor(): boolean {
    return this.me.kind === "PARTICIPANT_KIND_SUPERVISOR";
  }

  get isAdministrator(): boolean {
    return readTokenClaims(this.session.currentToken ?? "").role === "administrator";
  }

  get selectedChat(): StaffChat | undefined {
    return this.selectedChatId === undefined ? undefined : this.chats.get(this.selectedChatId);
  }

  /** Whether the connection has been lost for long enough to show a message. */
  get showsConnectionWarning(): boolean {
    return this.#connectionWarning.visible;
  }

  serverTimeMs(): number {
    return this.client.serverTimeMs();
  }

  /** The name that people gave to a queue, or else its id. */
  readonly queueTitle = (queue = ""): string => {
    const titles = this.welcome?.queueTitles ?? {};
    return (Object.hasOwn(titles, queue) && titles[queue]) || queue;
  };

  readonly downloadFile = (id: string): Promise<Blob> => this.fileTransfer.downloadAttachment(id);

  getOutboxEntries(chat: StaffChat): OutboxEntry[] {
    return this.client.outbox.getConversationEntries(chat.id);
  }

  // ---- Status and offers --------------------------------------------------

  /** Sets the status. Without a connection it is sent after the next Welcome. */
  async setStatus(status: AgentStatus, reason: string): Promise<void> {
    if (status === "AGENT_STATUS_ONLINE") this.notifier.requestNotificationPermission();
    this.#ownStatus.chooseStatus({ status, reason });
    if (this.client.state.connection === "online") await this.#sendStatus({ status, reason });
    else this.notifyChange();
  }

  async #sendStatus({ status, reason }: StatusChoice): Promise<void> {
    const reply = await this.actions.sendOrShowError({
      setStatus: { status, ...(reason && { reason }) },
    });
    this.#ownStatus.applyAgentState(reply?.agentState);
    this.notifyChange();
  }

  async acceptOffer(offer: OfferPush): Promise<void> {
    const { conversationId, offerId } = offer;
    const reply = await this.actions.sendOrShowError({ acceptOffer: { conversationId, offerId } });
    if (reply?.conversation) {
      this.followChatFromState(reply.conversation);
      this.selectChat(conversationId);
      this.offerList.forgetMissedChat(conversationId);
    }
    this.offerList.removeOffer(offerId);
  }

  async declineOffer({ conversationId, offerId }: OfferPush): Promise<void> {
    this.offerList.removeOffer(offerId);
    await this.actions.sendOrShowError({ declineOffer: { conversationId, offerId } });
  }

  // ---- Joining and leaving ------------------------------------------------

  selectChat(id: string | undefined): void {
    this.selectedChatId = id;
    this.markSelectedChatRead();
    this.notifyChange();
  }

  /** Joins a conversation as a guest; false when it failed. */
  async joinChat(conversationId: string): Promise<boolean> {
    const reply = await this.actions.sendOrShowError({ join: { conversationId } });
    if (!reply) return false;
    this.#staffRequestList.removeConversationRequests(conversationId);
    this.#removeFinishedChat(conversationId);
    if (reply.conversation) this.followChatFromState(reply.conversation);
    else this.observeChat(conversationId, 0);
    this.#switchToReplyMode(conversationId);
    this.selectChat(conversationId);
    return true;
  }

  /** Leaves a conversation that the agent has joined as a guest. */
  async leaveChat(chat: StaffChat): Promise<void> {
    if (await this.actions.removeGuest(chat.id)) chat.markAsLeft(false);
    this.notifyChange();
  }

  /** Opens the conversation of a colleague's request without joining it. */
  openStaffRequest(request: StaffRequest): void {
    this.dismissStaffRequest(request);
    this.#removeFinishedChat(request.conversationId);
    this.observeChat(request.conversationId, request.seq);
    this.selectChat(request.conversationId);
  }

  dismissStaffRequest(request: StaffRequest): void {
    this.#staffRequestList.dismissRequest(request);
    this.notifyChange();
  }

  /** Reloads a conversation that the agent had before, because many events may be missing. */
  #removeFinishedChat(conversationId: string): void {
    const chat = this.chats.get(conversationId);
    if (!chat || chat.isOpen) return;
    this.chats.delete(conversationId);
    this.client.unfollowConversation(conversationId);
  }

  async takeOverChat(chat: StaffChat): Promise<boolean> {
    const state = await this.actions.takeOverConversation(chat.id);
    if (!state) return false;
    this.followChatFromState(state);
    this.#switchToReplyMode(chat.id);
    return true;
  }

  /** Switches to replies after joining, unless the agent has started to write something. */
  #switchToReplyMode(conversationId: string): void {
    const chat = this.getOrCreateChat(conversationId);
    if (chat.draft === "") chat.chosenMode = "reply";
  }

  /** Follows a conversation as an observer. Its newest event is at least `headSeq`. */
  observeChat(conversationId: string, headSeq: number): void {
    this.getOrCreateChat(conversationId).isObserving = true;
    this.followChat(conversationId, headSeq);
    this.notifyChange();
  }

  // ---- Sending ------------------------------------------------------------

  /** Sends the text in the chosen mode. */
  sendDraft(chat: StaffChat): void {
    if (!chat.canSendDraft) return;
    const { id, request } = takeDraft(chat);
    this.client.addToOutbox(id, chat.id, request);
    this.#drafts?.saveDraft(chat);
  }

  handleDraftInput(chat: StaffChat, text: string): void {
    chat.setDraft(text);
    this.#drafts?.saveDraft(chat);
    this.notifyChange();
  }

  chooseComposerMode(chat: StaffChat, mode: ComposerMode): void {
    chat.chosenMode = mode;
    if (mode !== "reply") chat.typingSender.stopTyping();
    this.#drafts?.saveDraft(chat);
    this.notifyChange();
  }

  retryMessage(entryId: string): void {
    this.client.outbox.retryEntry(entryId);
  }

  discardMessage(entryId: string): void {
    this.client.outbox.removeEntry(entryId);
  }

  /**
   * Changes the own account without a connection, and then connects with the new name or token.
   * The server would answer a new password by signing the open connection out.
   */
  async changeOwnAccount<Result>(change: () => Promise<Result>): Promise<Result> {
    this.client.disconnect();
    try {
      return await change();
    } finally {
      if (this.session.isSignedIn) this.client.connect();
    }
  }

  signOut(): void {
    this.#drafts?.removeAllDrafts();
    this.#endSession(undefined);
  }

  showToast(text: string | undefined): void {
    clearTimeout(this.#toastTimer);
    this.toastText = text;
    if (text) this.#toastTimer = setTimeout(() => this.showToast(undefined), TOAST_DURATION_MS);
    this.notifyChange();
  }

  toggleNotifications(): void {
    this.notifier.toggleEnabled();
    this.notifyChange();
  }

  #endSession(reason: string | undefined): void {
    this.client.disconnect();
    this.offerList.clear();
    this.#ownStatus.clearStatusChoice();
    this.session.signOut({ onServer: reason === undefined });
    this.#onSignedOut(reason);
  }

  // ---- Messages from the server -------------------------------------------

  /** Called when the connection is open. Pages may override it. */
  protected onConnected(): void {}

  #handleConnectionState(status: ConnectionState): void {
    if (status.connection === "idle") return;
    if (status.connection === "stopped") {
      this.#endSession(t(status.stopReason === "protocol" ? "signInAgain" : "sessionEnded"));
      return;
    }
    if (status.connection === "online") this.#connectionWarning.hide();
    else this.#connectionWarning.showAfterDelay();
    if (status.connection !== "online") this.#ownStatus.handleDisconnect();
    this.notifyChange();
  }

  #handleWelcome(welcome: Welcome): void {
    this.me = welcome.participant ?? this.me;
    this.site = welcome.site ?? this.site;
    this.welcome = welcome;
    this.#drafts = new StoredDrafts(this.site, this.me.id ?? "");
    this.#staffRequestList.setAgent(this.me.id ?? "");
    this.actions.handleConnect();
    const choice = this.#ownStatus.handleReconnect(welcome.agentState);
    if (choice) void this.#sendStatus(choice);
    this.onConnected();
    this.notifyChange();
  }

  /** Applies a conversation's state and follows the conversation from there. */
  protected followChatFromState(state: ConversationState): void {
    this.applyConversationState(state);
    this.followChat(state.conversationId, state.headSeq ?? 0);
  }

  /** Follows a conversation. A long one is loaded from near its end. */
  protected followChat(id: string, headSeq: number): void {
    const chat = this.getOrCreateChat(id);
    const seq = headSeq > MAX_FULLY_LOADED_EVENTS ? headSeq - RECENT_EVENTS_TO_LOAD : 0;
    this.client.follower.followConversation(id, seq);
    if (seq > 0 && !chat.startPageUrl) void this.actions.loadStartEvent(chat);
  }

  protected getOrCreateChat(id: string): StaffChat {
    let chat = this.chats.get(id);
    if (!chat) {
      chat = new StaffChat(id, {
        me: () => this.me,
        onChange: () => this.notifyChange(),
        sendTyping: (typing) => this.client.sendTyping(id, typing),
        uploadFile: (file, options) => this.fileTransfer.upload(id, file, options),
        fileRules: () => this.welcome,
      });
      this.#drafts?.restoreDraft(chat);
      this.chats.set(id, chat);
    }
    return chat;
  }

  protected applyConversationState(state: ConversationState): void {
    this.getOrCreateChat(state.conversationId).applyConversationState(state);
    this.notifyChange();
  }

  #handleEvent(event: ConversationEvent): void {
    const chat = this.getOrCreateChat(event.conversationId);
    const isNew = event.seq > chat.ownReadSeq && isVisitorMessage(event);
    chat.applyEvent(event);
    const isRecent = this.serverTimeMs() - Date.parse(event.at) < MAX_NOTIFIED_MESSAGE_AGE_MS;
    const isShown = this.selectedChatId === chat.id && document.hasFocus();
    if (isNew && isRecent && chat.canReply && !isShown) {
      this.notifier.notifyAboutMessage({
        title: chat.visitorName,
        body: event.message?.text || t("sentFile"),
        tag: chat.id,
        onClick: () => this.selectChat(chat.id),
      });
    }
    if (event.resolved) this.#staffRequestList.removeConversationRequests(chat.id);
    // After a guest has left, no more events arrive.
    const hasLeft = event.guestLeft?.agent?.id === this.me.id && !chat.stateIncludes(event);
    if (hasLeft && !chat.isOpen) this.client.unfollowConversation(chat.id);
    this.markSelectedChatRead();
    this.notifyChange();
  }

  /** Called for each push. Pages may override it. */
  protected handlePush(frame: ServerFrame): void {
    if (frame.typing) this.chats.get(frame.typing.conversationId)?.applyTypingPush(frame.typing);
    if (frame.readReceipt)
      this.chats.get(frame.readReceipt.conversationId)?.applyReadReceipt(frame.readReceipt);
    const presence = frame.visitorPresence;
    if (presence) this.chats.get(presence.conversationId)?.setVisitorLeftAt(presence.leftAt);
    if (frame.offer) this.offerList.addOffer(frame.offer);
    if (frame.offerRemoved?.outcome === "OFFER_OUTCOME_EXPIRED")
      this.offerList.markAsMissed(frame.offerRemoved.offerId);
    else if (frame.offerRemoved) this.offerList.removeOffer(frame.offerRemoved.offerId);
    if (frame.agentState?.agent?.id === this.me.id)
      this.#ownStatus.applyAgentState(frame.agentState);
    this.#receiveStaffRequest(frame);
    this.notifyChange();
  }

  #receiveStaffRequest({ invitation, mention }: ServerFrame): void {
    const request = invitation
      ? this.#staffRequestList.addInvitation(invitation)
      : mention && this.#staffRequestList.addMention(mention);
    // Repeated requests do not ring again.
    if (!request || invitation?.isRepeat || mention?.isRepeat) return;
    this.notifier.notifyAboutRequest({
      title: staffRequestTitle(request),
      body: request.text || request.preview,
      tag: request.conversationId,
    });
  }

  #handleConversationAccessLost(conversationId: string): void {
    const chat = this.chats.get(conversationId);
    if (chat?.events.length === 0) this.chats.delete(conversationId);
    else if (chat) chat.isInaccessible = true;
    this.notifyChange();
  }

  #handleConversationReplay(conversationId: string): void {
    const chat = this.chats.get(conversationId);
    if (chat) chat.events = [];
  }

  #handleRefusedRequest(entry: OutboxEntry, error: Refused): void {
    if ("send" in entry.request && error.reason === "unseen_messages") {
      entry.request.send.seenSeq = 0;
      this.showToast(t("heldBack"));
    }
    // Failed messages stay visible and can be sent again.
    if (isMessageRequest(entry.request)) return;
    this.client.outbox.removeEntry(entry.id);
    this.actions.showRequestError(getRequestKind(entry.request), error);
  }

  protected markSelectedChatRead(): void {
    const chat = this.selectedChat;
    const lastEvent = chat?.events.at(-1);
    if (!chat?.canReply || !lastEvent || document.visibilityState !== "visible") return;
    if (lastEvent.seq <= chat.ownReadSeq) return;
    chat.ownReadSeq = lastEvent.seq;
    this.client.markRead(chat.id, lastEvent.seq);
    this.notifyChange();
  }
}
