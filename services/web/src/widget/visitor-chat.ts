// The visitor's side of one conversation: the panel's state and actions. It renders nothing.

import type {
  Attachment,
  ConnectionState,
  ConnectionStopReason,
  ConsentText,
  ContactDetails,
  ContactRequest,
  ConversationEvent,
  ConversationPhase,
  ConversationState,
  Participant,
  QueuePosition,
  Refused,
  Welcome,
} from "@frontdesk/client";
import { decodeString } from "@frontdesk/client/decode";
import {
  ChatClient,
  createRandomId,
  FileTransfer,
  JsonStore,
  type OutboxEntry,
  OutboxStore,
  type ServerFrame,
  type StartConversation,
  type TypingPush,
} from "@frontdesk/client/staff";
import { createUuidV7, uuidV7TimeMs } from "../../../../proto/clients/typescript/src/ids";
import {
  getBrowserStorage,
  readStoredJson,
  removeStoredKey,
  writeStoredJson,
} from "../ui/browser-storage";
import { ConnectionWarning } from "../ui/connection-warning";
import { firstSupportedLanguage } from "../ui/format";
import { ObservableStore } from "../ui/observable-store";
import { createThreadLines, type ThreadLine } from "../ui/thread-lines";
import { TypingIndicator, TypingSender } from "../ui/typing";
import { UploadList } from "../ui/uploads";
import { type WidgetConfig, widgetStorageKeys } from "./loader-contract";
import { VisitorSession } from "./visitor-session";

const CLIENT_VERSION = "frontdesk-widget/0.1.0";
const CONNECTION_WARNING_DELAY_MS = 3_000;
/** The server accepts at most 80 characters. */
const MAX_VISITOR_NAME_LENGTH = 80;
const MAX_PAGE_URL_LENGTH = 2_048;
/** The server accepts ids of conversations that are at most a day old. */
const MAX_CONVERSATION_ID_AGE_MS = 23 * 3_600_000;

export class VisitorChat extends ObservableStore {
  readonly config: WidgetConfig;
  readonly uploads: UploadList;
  readonly #session: VisitorSession;
  readonly #client: ChatClient;
  readonly #storageKeys: ReturnType<typeof widgetStorageKeys>;
  readonly #typingIndicator = new TypingIndicator(() => this.notifyChange());
  readonly #typingSender: TypingSender;
  readonly #connectionWarning = new ConnectionWarning(CONNECTION_WARNING_DELAY_MS, () =>
    this.notifyChange(),
  );
  #typingParticipant: Participant = {};
  #panelOpen = false;

  conversationId: string | undefined;
  events: ConversationEvent[] = [];
  phase: ConversationPhase | undefined;
  queuePosition: QueuePosition | undefined;
  agent: Participant | undefined;
  me: Participant = { kind: "PARTICIPANT_KIND_VISITOR" };
  agentReadSeq = 0;
  visitorReadSeq = 0;
  /** Why the chat cannot connect; undefined when it can. */
  stopReason: ConnectionStopReason | undefined;
  /** Why the visitor is asked for contact details. */
  contactRequest: ContactRequest | undefined;
  /** The contact details that the visitor has left. */
  contactDetails: ContactDetails | undefined;
  /** The site's consent text, once it is loaded. */
  consent: ConsentText | undefined;
  /** The rating of this conversation; 0 when there is none. */
  ratingScore = 0;

  constructor(config: WidgetConfig) {
    super();
    this.config = config;
    this.#storageKeys = widgetStorageKeys(config.siteKey);
    this.#session = new VisitorSession(config);
    this.#client = new ChatClient({
      baseUrl: config.origin,
      program: CLIENT_VERSION,
      tokenSource: this.#session,
      outboxStore: new OutboxStore(new JsonStore("local", `frontdesk:${config.siteKey}:`)),
      handlers: {
        onConnectionState: (status, error) => this.#handleConnectionStatus(status, error),
        onWelcome: (welcome) => this.#handleWelcome(welcome),
        onEvent: (event) => this.#handleEvent(event),
        onConversationState: (state) => this.#handleConversationState(state),
        onConversationAccessLost: (id) => this.#handleConversationAccessLost(id),
        onConversationReplay: () => this.#handleConversationReplay(),
        onPush: (frame) => this.#handlePush(frame),
        onOutboxChanged: () => this.notifyChange(),
        onRequestRefused: (entry, error) => this.#handleRefusedRequest(entry, error),
      },
    });
    this.#typingSender = new TypingSender((typing) => {
      if (this.conversationId) this.#client.sendTyping(this.conversationId, typing);
    });
    this.uploads = new UploadList(
      (file) => this.#uploadFile(file),
      () => this.notifyChange(),
    );
    this.#client.outbox.restoreEntries();
    document.addEventListener("visibilitychange", () => this.#markVisibleEventsRead());
    this.#resumeConversation();
  }

  /** Continues the conversation of an earlier page. */
  #resumeConversation(): void {
    const storedConversation = this.#session.storedConversation;
    if (!storedConversation) return;
    this.conversationId = storedConversation.id;
    const starting = this.#outboxEntries().some((entry) => "start" in entry.request);
    if (starting) this.#client.follower.expectNewConversation(storedConversation.id);
    else this.#client.follower.followConversation(storedConversation.id);
    this.#client.connect();
  }

  // ---- Displayed state ----------------------------------------------------

  get threadLines(): ThreadLine[] {
    return createThreadLines({
      events: this.events,
      outboxEntries: this.#outboxEntries(),
      me: this.me,
      peerReadSeq: this.agentReadSeq,
      isOurs: (by) => by.kind === "PARTICIPANT_KIND_VISITOR",
      isShownAsNotice: (event) => this.#isShownAsNotice(event),
    });
  }

  /** Messages for the visitor that have not been shown in an open panel. */
  get unreadCount(): number {
    return this.events.filter((event) => event.seq > this.visitorReadSeq && isStaffMessage(event))
      .length;
  }

  /** Whether the connection has been lost for long enough to show a message. */
  get showsConnectionWarning(): boolean {
    return this.#connectionWarning.visible;
  }

  /** The member of the staff who is typing. */
  get typingParticipant(): Participant | undefined {
    return this.#typingIndicator.visible ? this.#typingParticipant : undefined;
  }

  get isClosed(): boolean {
    return this.phase === "CONVERSATION_PHASE_CLOSED";
  }

  /** Whether any agent has been assigned so far. */
  get wasAssigned(): boolean {
    return this.events.some((event) => event.assigned);
  }

  get draft(): string {
    return (
      readStoredJson(getBrowserStorage("sessionStorage"), this.#storageKeys.draft, decodeString) ??
      ""
    );
  }

  #outboxEntries(): OutboxEntry[] {
    return this.conversationId
      ? this.#client.outbox.getConversationEntries(this.conversationId)
      : [];
  }

  /** Queue events are not shown as notices. */
  #isShownAsNotice(event: ConversationEvent): boolean {
    if (event.released || event.assigned || event.closed || event.reopened) return true;
    if (event.guestJoined || event.guestLeft) return true;
    return event.rated !== undefined || event.contactProvided !== undefined;
  }

  // ---- Actions of the visitor ---------------------------------------------

  /** Connects before the form is shown, to load the consent text. */
  connect(): void {
    this.#client.connect();
  }

  /** Starts a conversation with a first message. The visitor has agreed to `consent`. */
  startConversation(name: string, text: string): void {
    const { queue, language, attributes } = this.config;
    this.#sendStartRequest({
      ...(queue && { queue }),
      channel: "web",
      attributes,
      page: location.href.slice(0, MAX_PAGE_URL_LENGTH),
      language: firstSupportedLanguage(navigator.language, language),
      visitorName: Array.from(name.trim()).slice(0, MAX_VISITOR_NAME_LENGTH).join(""),
      ...(this.consent && { consentVersion: this.consent.version }),
      firstMessage: { clientMsgId: createRandomId(), text },
    });
  }

  #sendStartRequest(request: Omit<StartConversation, "conversationId">): void {
    const id = createUuidV7(this.#client.serverTimeMs());
    this.#resetConversation();
    this.conversationId = id;
    this.#session.storedConversation = { id, closed: false };
    this.#client.follower.expectNewConversation(id);
    this.#client.addToOutbox(request.firstMessage?.clientMsgId ?? id, id, {
      start: { ...request, conversationId: id },
    });
    this.#client.connect();
    this.notifyChange();
  }

  sendMessage(text: string): void {
    const conversationId = this.conversationId;
    const attachmentIds = this.uploads.uploadedAttachments.map((attachment) => attachment.id);
    if (!conversationId || (!text.trim() && attachmentIds.length === 0)) return;
    const clientMsgId = createRandomId();
    this.uploads.removeAllUploads();
    this.saveDraft("");
    this.#typingSender.stopTyping();
    this.#client.addToOutbox(clientMsgId, conversationId, {
      send: { conversationId, clientMsgId, text, ...(attachmentIds.length && { attachmentIds }) },
    });
  }

  handleDraftInput(text: string): void {
    this.saveDraft(text);
    this.#typingSender.handleTextInput(text);
  }

  saveDraft(text: string): void {
    const storage = getBrowserStorage("sessionStorage");
    if (text) writeStoredJson(storage, this.#storageKeys.draft, text);
    else removeStoredKey(storage, this.#storageKeys.draft);
  }

  retryMessage(entryId: string): void {
    this.#client.outbox.retryEntry(entryId);
  }

  discardMessage(entryId: string): void {
    const entry = this.#outboxEntries().find((candidate) => candidate.id === entryId);
    this.#client.outbox.removeEntry(entryId);
    // If the start was refused, there is no conversation. Show the form again with the visitor's
    // text.
    if (!entry || !("start" in entry.request)) return;
    this.saveDraft(entry.request.start.firstMessage?.text ?? "");
    this.prepareNewConversation();
  }

  endConversation(): void {
    const conversationId = this.conversationId;
    if (conversationId)
      this.#client.addToOutbox(createRandomId(), conversationId, { close: { conversationId } });
  }

  reopenConversation(): void {
    const conversationId = this.conversationId;
    if (!conversationId) return;
    this.#client.addToOutbox(createRandomId(), conversationId, { reopen: { conversationId } });
  }

  /** Sends contact details. Either `email` or `phone` may be empty. */
  sendContactDetails(email: string, phone: string, text: string): void {
    const conversationId = this.conversationId;
    if (!conversationId) return;
    const contact = { ...(email && { email }), ...(phone && { phone }), ...(text && { text }) };
    this.contactRequest = undefined;
    this.#client.addToOutbox(createRandomId(), conversationId, {
      provideContact: { conversationId, ...contact },
    });
    this.notifyChange();
  }

  rateConversation(score: number, comment: string): void {
    const conversationId = this.conversationId;
    if (!conversationId) return;
    this.ratingScore = score;
    this.#client.addToOutbox(createRandomId(), conversationId, {
      rate: { conversationId, score, ...(comment.trim() && { comment: comment.trim() }) },
    });
  }

  /** Leaves a finished conversation and shows the form for a new one. */
  prepareNewConversation(): void {
    this.#resetConversation();
    this.#session.storedConversation = undefined;
    this.notifyChange();
  }

  /** Starts again as a new visitor after the server has refused this one for good. */
  restartAsNewVisitor(): void {
    this.#client.disconnect();
    this.#session.deleteIdentity();
    this.stopReason = undefined;
    this.prepareNewConversation();
  }

  /** Call this when the panel was opened or closed. */
  setPanelOpen(open: boolean): void {
    this.#panelOpen = open;
    this.#markVisibleEventsRead();
  }

  readonly downloadFile = async (attachmentId: string): Promise<Blob> =>
    new FileTransfer(this.config.origin, this.#session).downloadAttachment(attachmentId);

  async #uploadFile(file: File): Promise<Attachment> {
    return new FileTransfer(this.config.origin, this.#session).upload(
      this.conversationId ?? "",
      file,
    );
  }

  // ---- Messages from the server -------------------------------------------

  #handleConnectionStatus(status: ConnectionState, error?: Refused): void {
    this.stopReason = status.stopReason;
    // For the developers of the page that contains the widget.
    if (error) console.error(`Frontdesk: ${error.message}`);
    if (status.connection === "online" || this.stopReason) this.#connectionWarning.hide();
    else this.#connectionWarning.showAfterDelay();
    this.notifyChange();
  }

  #handleWelcome(welcome: Welcome): void {
    if (welcome.participant) this.me = welcome.participant;
    this.consent = welcome.consent;
    this.notifyChange();
  }

  #handleEvent(event: ConversationEvent): void {
    if (event.conversationId !== this.conversationId) return;
    this.events.push(event);
    if (event.queued) {
      if (this.isClosed) this.#setClosed(false);
      this.phase = "CONVERSATION_PHASE_WAITING";
      this.agent = undefined;
    } else if (event.assigned) {
      this.phase = "CONVERSATION_PHASE_ASSIGNED";
      this.agent = event.assigned.agent;
      this.queuePosition = this.contactRequest = undefined;
    } else if (event.released) this.agent = undefined;
    else if (event.closed) this.#setClosed(true);
    else if (event.reopened) this.#setClosed(false);
    else if (event.rated) this.ratingScore = event.rated.score ?? 0;
    else if (event.contactRequested) this.contactRequest = event.contactRequested;
    else if (event.contactProvided) {
      this.contactRequest = undefined;
      this.contactDetails = event.contactProvided;
    }
    if (isStaffMessage(event) && event.by?.id === this.#typingParticipant.id)
      this.#typingIndicator.setTyping(false);
    this.#markVisibleEventsRead();
    this.notifyChange();
  }

  #setClosed(closed: boolean): void {
    this.phase = closed ? "CONVERSATION_PHASE_CLOSED" : "CONVERSATION_PHASE_WAITING";
    this.ratingScore = closed ? this.ratingScore : 0;
    if (!closed) this.contactRequest = undefined;
    if (this.conversationId) this.#session.storedConversation = { id: this.conversationId, closed };
  }

  #handleConversationState(state: ConversationState): void {
    if (state.conversationId !== this.conversationId) return;
    this.phase = state.phase;
    this.agent = state.agent ?? this.agent;
    this.queuePosition = state.queuePosition;
    this.agentReadSeq = Math.max(this.agentReadSeq, state.agentReadSeq ?? 0);
    this.visitorReadSeq = Math.max(this.visitorReadSeq, state.visitorReadSeq ?? 0);
    this.notifyChange();
  }

  #handlePush(frame: ServerFrame): void {
    const id = (frame.typing ?? frame.readReceipt ?? frame.queuePosition)?.conversationId;
    if (id === undefined || id !== this.conversationId) return;
    if (frame.typing) this.#handleTyping(frame.typing);
    if (frame.queuePosition) this.queuePosition = frame.queuePosition;
    if (frame.readReceipt) {
      const seq = frame.readReceipt.seq ?? 0;
      if (frame.readReceipt.by?.kind === "PARTICIPANT_KIND_VISITOR")
        this.visitorReadSeq = Math.max(this.visitorReadSeq, seq);
      else this.agentReadSeq = Math.max(this.agentReadSeq, seq);
    }
    this.notifyChange();
  }

  #handleTyping({ by = {}, typing = false }: TypingPush): void {
    // A stop message from one person must not hide another person who is still typing.
    if (!typing && by.id !== this.#typingParticipant.id) return;
    this.#typingParticipant = by;
    this.#typingIndicator.setTyping(typing);
  }

  #handleConversationAccessLost(conversationId: string): void {
    if (conversationId === this.conversationId) this.prepareNewConversation();
  }

  #handleConversationReplay(): void {
    this.events = [];
    this.notifyChange();
  }

  #handleRefusedRequest(entry: OutboxEntry, error: Refused): void {
    const { request } = entry;
    if ("start" in request) {
      // The id contains the time. The server refuses ids from a clock that is far off.
      const { conversationId, ...startRequest } = request.start;
      const conversationIdAgeMs = Math.abs(
        this.#client.serverTimeMs() - uuidV7TimeMs(conversationId),
      );
      if (
        error.code === "ERROR_CODE_INVALID_ARGUMENT" &&
        conversationIdAgeMs > MAX_CONVERSATION_ID_AGE_MS
      )
        this.#sendStartRequest(startRequest);
    } else if (!("send" in request)) {
      // A refused close, reopen or rating request contains no text to keep.
      this.#client.outbox.removeEntry(entry.id);
    }
  }

  #resetConversation(): void {
    if (this.conversationId) {
      this.#client.outbox.removeConversationEntries(this.conversationId);
      this.#client.unfollowConversation(this.conversationId);
    }
    this.conversationId = undefined;
    this.events = [];
    this.phase =
      this.queuePosition =
      this.agent =
      this.contactRequest =
      this.contactDetails =
        undefined;
    this.agentReadSeq = this.visitorReadSeq = this.ratingScore = 0;
    this.uploads.removeAllUploads();
  }

  #markVisibleEventsRead(): void {
    const lastEvent = this.events.at(-1);
    if (!lastEvent || !this.#panelOpen || document.visibilityState !== "visible") return;
    if (lastEvent.seq <= this.visitorReadSeq) return;
    this.visitorReadSeq = lastEvent.seq;
    this.#client.markRead(lastEvent.conversationId, lastEvent.seq);
    this.notifyChange();
  }
}

/** Whether the staff or Frontdesk sent the message. */
function isStaffMessage(event: ConversationEvent): boolean {
  return event.message !== undefined && event.by?.kind !== "PARTICIPANT_KIND_VISITOR";
}
