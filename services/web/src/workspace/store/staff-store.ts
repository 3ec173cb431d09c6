// The state that all pages of the workspace share: the connection, the own status, offers, requests
// from colleagues, followed conversations and views. It lasts for one sign-in, and renders nothing.

import {
  type ApiRequest,
  type ApiResponse,
  HttpError,
  type MethodName,
} from "@frontdesk/client/api";
import {
  type AgentState,
  type AgentStatus,
  ChatClient,
  type ConnectionState,
  type ConversationEvent,
  FileTransfer,
  isMessageRequest,
  JsonStore,
  type OfferPush,
  type OutboxEntry,
  OutboxStore,
  type Participant,
  type Rejected,
  type ServerFrame,
  type Team,
  type TurnState,
  type Welcome,
} from "@frontdesk/client/staff";
import { ConnectionWarning } from "../../ui/connection-warning";
import { ObservableStore } from "../../ui/observable-store";
import { conversationHref, navigate, routeHref } from "../navigation/router";
import { requestErrorText } from "../problems/request-error-texts";
import { Notifier } from "../team/notifications/notifier";
import { t } from "../texts";
import type { Feature } from "./feature";
import { FollowedChats } from "./followed-chats";
import { AlertList } from "./incoming/alert-list";
import { ErasureWatch } from "./incoming/erasure-watch";
import { InboxWatch } from "./incoming/inbox-watch";
import { OfferList } from "./incoming/offer-list";
import { OwnAgentStatus, type StatusChoice } from "./incoming/own-agent-status";
import { StaffRequestList, staffRequestTitle } from "./incoming/staff-requests";
import { ViewList } from "./incoming/view-list";
import { WaitingCount } from "./incoming/waiting-count";
import { applyChangeOfOtherTab } from "./other-tabs";
import type { StaffSession } from "./session/staff-session";
import { extendTokenOnInput } from "./session/token-extension";
import { getRequestKind, StaffActions } from "./staff-actions";
import { StoredDrafts } from "./unsent/chat-drafts";
import { OutboxFiles } from "./unsent/outbox-files";
import { ReplyOriginals } from "./unsent/reply-originals";

const CONNECTION_WARNING_DELAY_MS = 2_000;
/** Shorter than the server's `UNDO_TIME`, for which rules on resolve wait. */
const TOAST_DURATION_MS = 7_000;
const MAX_SIGN_OUT_DELAY_MS = 2_000;

interface Toast {
  text: string;
  action?: { label: string; run(): unknown };
}

/** The server wants a recent sign-in. All calls that need it wait for the same answer. */
export interface SignInDemand {
  email: string;
  isMet: Promise<boolean>;
  finish(isMet: boolean): void;
}

export class StaffStore extends ObservableStore {
  readonly #lifetime = new AbortController();
  /** Aborted when the sign-in has ended. */
  readonly ended = this.#lifetime.signal;
  readonly notifier = new Notifier(() => this.notifyChange(), this.ended);
  readonly offerList = new OfferList({
    notifier: this.notifier,
    serverTimeMs: () => this.serverTimeMs(),
    onChange: () => this.notifyChange(),
  });
  readonly actions = new StaffActions(this);
  readonly alerts = new AlertList(this);
  readonly inboxWatch = new InboxWatch(this);
  readonly erasures = new ErasureWatch(this);
  readonly views = new ViewList(this);
  readonly waiting = new WaitingCount(this);
  readonly chats = new FollowedChats(this);
  readonly features: readonly Feature[];
  readonly ownStatus = new OwnAgentStatus();
  readonly staffRequestList: StaffRequestList;
  readonly connectionWarning = new ConnectionWarning(CONNECTION_WARNING_DELAY_MS, () =>
    this.notifyChange(),
  );
  /** Work that needs the token for a last time. */
  readonly beforeSignOut = new Set<() => Promise<unknown>>();
  readonly session: StaffSession;
  readonly site: string;
  readonly isAdministrator: boolean;
  /** False for a collaborator, who writes only notes. */
  readonly mayEdit: boolean;
  /** Also false for a restricted agent, who works only on assigned conversations. */
  readonly mayPick: boolean;
  readonly client: ChatClient;
  readonly fileTransfer: FileTransfer;
  readonly drafts: StoredDrafts;
  readonly originals: ReplyOriginals;
  readonly outboxFiles: OutboxFiles;
  readonly #frameListeners = new Set<(frame: ServerFrame) => void>();
  #connectionToken: string | undefined;
  #toastTimer: ReturnType<typeof setTimeout> | undefined;
  #accountChange: Promise<unknown> | undefined;
  #teamLoadedAtMs = 0;
  #definitionsTag: string | undefined;

  me: Participant;
  /** A new object for each connection. The settings that `Team` repeats are kept current. */
  welcome: Welcome | undefined;
  hasReconnected = false;
  team: Team | undefined;
  toast: Toast | undefined;
  signInDemand: SignInDemand | undefined;
  unsavedSettingsCount = 0;
  /** Part of the own picture's address after a change, so that the page loads it again. */
  ownPictureChangedAt = 0;

  constructor(session: StaffSession, features: readonly Feature[] = []) {
    super();
    const { sub: id = "", name, site = "", role = "agent" } = session.claims;
    this.session = session;
    this.features = features;
    this.site = site;
    this.isAdministrator = role === "administrator";
    this.mayEdit = role !== "collaborator";
    this.mayPick = this.mayEdit && role !== "restricted_agent";
    const kind = role === "agent" || !this.mayPick ? "AGENT" : "SUPERVISOR";
    this.me = { id, name, kind: `PARTICIPANT_KIND_${kind}` };
    this.drafts = new StoredDrafts(site, id);
    this.staffRequestList = new StaffRequestList(id);
    this.fileTransfer = new FileTransfer(session.baseUrl, session);
    this.client = new ChatClient({
      baseUrl: session.baseUrl,
      program: "frontdesk-workspace/0.1.0",
      tokenSource: session,
      // Neither another tab nor the next person in this tab may send these messages.
      outboxStore: new OutboxStore(new JsonStore("session", `frontdesk:workspace:${site}/${id}:`)),
      followNewConversations: true,
      handlers: {
        onConnectionState: (state) => this.#handleConnectionState(state),
        onWelcome: (welcome) => this.#handleWelcome(welcome),
        onEvent: (event, turnState) => this.#handleEvent(event, turnState),
        onConversationState: (state, comesWithEvent) =>
          this.chats.handleState(state, comesWithEvent),
        onConversationAccessLost: (id) => this.chats.handleAccessLost(id),
        onConversationReplay: (id) => this.chats.handleReplay(id),
        onPush: (frame) => this.#handlePush(frame),
        onOutboxChanged: () => {
          this.outboxFiles.followOutbox();
          this.notifyChange();
        },
        onRequestRejected: (entry, error) => this.#handleRejectedRequest(entry, error),
      },
    });
    const signal = this.ended;
    document.addEventListener("visibilitychange", () => this.#followVisibility(), { signal });
    window.addEventListener("storage", (event) => applyChangeOfOtherTab(this, event), { signal });
    extendTokenOnInput(session, this.client, signal);
    this.client.outbox.restoreEntries();
    this.outboxFiles = new OutboxFiles(this.client, site, id);
    this.originals = new ReplyOriginals(this.client, site, id);
    for (const feature of features) feature.start?.(this);
    this.client.connect();
  }

  /** Offers that can still be accepted. The most urgent comes first. */
  get offers(): OfferPush[] {
    return this.offerList.openOffers;
  }

  get agentState(): AgentState {
    return this.ownStatus.agentState;
  }

  get isSupervisor(): boolean {
    return this.me.kind === "PARTICIPANT_KIND_SUPERVISOR";
  }

  get isConnected(): boolean {
    return this.client.state.connection === "online";
  }

  serverTimeMs(): number {
    return this.client.serverTimeMs();
  }

  /** The name that people gave to a queue, or else its id. */
  readonly queueTitle = (queue = ""): string => {
    const titles = this.welcome?.queueTitles ?? {};
    return (Object.hasOwn(titles, queue) && titles[queue]) || queue;
  };

  readonly skillTitle = (skill: string): string => {
    const titles = this.team?.skillTitles ?? {};
    return (Object.hasOwn(titles, skill) && titles[skill]) || skill;
  };

  readonly downloadFile = (id: string): Promise<Blob> => this.fileTransfer.downloadAttachment(id);
  readonly fetchFileVerdict = (id: string) => this.fileTransfer.fetchVerdict(id);

  override notifyChange(): void {
    super.notifyChange();
  }

  /** Listens to each push and each Welcome, until the returned function is called. */
  onFrame(listener: (frame: ServerFrame) => void): () => void {
    this.#frameListeners.add(listener);
    return () => this.#frameListeners.delete(listener);
  }

  showToast(text: string | undefined, action?: Toast["action"]): void {
    clearTimeout(this.#toastTimer);
    this.toast = text ? { text, action } : undefined;
    if (text) this.#toastTimer = setTimeout(() => this.showToast(undefined), TOAST_DURATION_MS);
    this.notifyChange();
  }

  openConversation(id: string, view?: string): void {
    navigate(view ? routeHref(["inbox", view, id]) : conversationHref(id));
  }

  /**
   * Rejects with `HttpError`. An expired sign-in leads to the sign-in form. If the call needs a
   * recent sign-in, it waits for the person to give one, and is then repeated.
   */
  async call<Name extends MethodName>(
    name: Name,
    request: ApiRequest<Name>,
  ): Promise<ApiResponse<Name>> {
    // The session may be another person's by now.
    if (this.ended.aborted) throw new HttpError(401);
    const token = this.session.currentToken;
    try {
      return await this.session.call(name, request);
    } catch (error) {
      if (!(error instanceof HttpError)) throw error;
      if (error.reason === "recent_sign_in_required") {
        const hasNewToken = this.session.currentToken !== token;
        if (hasNewToken || (await this.#demandSignIn(error.details?.email ?? "")))
          return this.call(name, request);
      }
      if (error.status !== 401) throw error;
      // A new password ends the token of a call that is on its way.
      await this.#accountChange;
      if (this.session.currentToken !== token) return this.call(name, request);
      this.session.dropRejectedToken(token);
      throw error;
    }
  }

  #demandSignIn(email: string): Promise<boolean> {
    if (this.signInDemand) return this.signInDemand.isMet;
    let resolve: (isMet: boolean) => void;
    const isMet = new Promise<boolean>((settle) => {
      resolve = settle;
    });
    const finish = (answer: boolean) => {
      if (this.signInDemand?.isMet === isMet) this.signInDemand = undefined;
      this.notifyChange();
      resolve(answer);
    };
    this.signInDemand = { email, isMet, finish };
    this.notifyChange();
    return isMet;
  }

  /** Shows a toast and gives `undefined` if the action fails. */
  attempt<Result>(action: () => Promise<Result>): Promise<Result | undefined> {
    return action().catch((error) => void this.showToast(requestErrorText(error)));
  }

  async reloadTeam(maxAgeMs = 0): Promise<void> {
    if (!this.isConnected || Date.now() - this.#teamLoadedAtMs < maxAgeMs) return;
    this.#teamLoadedAtMs = Date.now();
    const team = (await this.actions.sendUntilAnswered({ listTeam: {} }))?.team;
    if (!team || !this.welcome) return;
    const { queueTitles, priorities, fields, sendsEmail } = team;
    Object.assign(this.welcome, { queueTitles, priorities, fields, sendsEmail });
    this.team = team;
    this.notifyChange();
  }

  /** Sets the status. Without a connection it is sent after the next Welcome. */
  async setStatus(status: AgentStatus, reason = ""): Promise<void> {
    if (status === "AGENT_STATUS_ONLINE") this.notifier.requestNotificationPermission();
    this.ownStatus.chooseStatus({ status, reason });
    if (this.isConnected) await this.#sendStatus({ status, reason });
    else this.notifyChange();
  }

  async #sendStatus({ status, reason }: StatusChoice): Promise<void> {
    const setStatus = { status, ...(reason && { reason }) };
    this.ownStatus.applyAgentState((await this.actions.sendOrShowError({ setStatus }))?.agentState);
    this.notifyChange();
  }

  async acceptOffer({ conversationId, offerId }: OfferPush): Promise<void> {
    // The server sends an accepted chat from its first event, so a new one needs no Subscribe.
    const { follower } = this.client;
    const isNew = !this.chats.get(conversationId);
    if (isNew) follower.expectNewConversation(conversationId);

    const reply = await this.actions.sendOrShowError({ acceptOffer: { conversationId, offerId } });
    if (reply?.conversation) {
      if (isNew) follower.receiveConversationState(reply.conversation);
      this.chats.follow(reply.conversation);
      this.chats.open(conversationId).wantsFocus = true;
      this.openConversation(conversationId, "mine");
      this.offerList.forgetMissedChat(conversationId);
    } else if (!this.chats.get(conversationId)) follower.unfollowConversation(conversationId);
    this.offerList.removeOffer(offerId);
  }

  async declineOffer({ conversationId, offerId }: OfferPush): Promise<void> {
    this.offerList.removeOffer(offerId);
    await this.actions.sendOrShowError({ declineOffer: { conversationId, offerId } });
  }

  /** Joins a conversation as a guest; false when it failed. */
  async joinChat(conversationId: string): Promise<boolean> {
    const reply = await this.actions.sendOrShowError({ join: { conversationId } });
    if (!reply) return false;
    this.staffRequestList.removeConversationRequests(conversationId);
    if (reply.conversation) this.chats.follow(reply.conversation);
    const chat = this.chats.open(conversationId);
    chat.wantsFocus = true;
    if (!chat.hasDraft) chat.chosenMode = "reply";
    this.openConversation(conversationId);
    return true;
  }

  /**
   * Changes the own account without a connection, and then connects with the new name or token.
   * The server would answer a new password by signing the open connection out.
   */
  async changeOwnAccount<Result>(change: () => Promise<Result>): Promise<Result> {
    this.client.disconnect();
    const changed = change();
    this.#accountChange = changed.catch(() => undefined);
    return changed.finally(() => this.ended.aborted || this.client.connect());
  }

  /** Signs all tabs out, and deletes the drafts. */
  async signOut(): Promise<void> {
    await Promise.race([
      Promise.allSettled([...this.beforeSignOut].map((task) => task())),
      new Promise((resolve) => setTimeout(resolve, MAX_SIGN_OUT_DELAY_MS)),
    ]);
    this.session.signOut();
    this.drafts.removeAllDrafts();
  }

  /** Call this when the sign-in has ended. Drafts and unsent messages stay for the next one. */
  close(): void {
    this.#lifetime.abort();
    this.drafts.stopSaving();
    this.signInDemand?.finish(false);
    this.client.disconnect();
    this.offerList.clear();
    this.ownStatus.clearChoice();
  }

  #followVisibility(): void {
    this.chats.markSelectedRead();
    void this.inboxWatch.sendIfChanged();
  }

  #handleConnectionState({ connection, stopReason }: ConnectionState): void {
    if (connection === "idle") return;
    if (connection === "connecting") this.#connectionToken = this.session.currentToken;
    if (connection === "online") this.connectionWarning.hide();
    else {
      this.connectionWarning.showAfterDelay();
      this.ownStatus.handleDisconnect();
    }
    if (connection === "stopped" && stopReason !== "protocol") {
      this.session.dropRejectedToken(this.#connectionToken);
      // Another tab has stored a newer token.
      if (this.session.isSignedIn) this.client.connect();
    }
    this.notifyChange();
  }

  #handleWelcome(welcome: Welcome): void {
    this.me = welcome.participant ?? this.me;
    this.hasReconnected = this.welcome !== undefined;
    this.welcome = welcome;
    this.#teamLoadedAtMs = 0;
    const choice = this.ownStatus.handleReconnect(welcome.agentState);
    if (choice) void this.#sendStatus(choice);
    void this.chats.loadOwnChats();
    void this.inboxWatch.sendIfChanged();
    this.#announceFrame({ welcome });
  }

  #handleEvent(event: ConversationEvent, turnState: TurnState | undefined): void {
    this.chats.handleEvent(event, turnState);
    if (event.resolved && this.chats.get(event.conversationId)?.isResolved)
      this.staffRequestList.removeConversationRequests(event.conversationId);
    this.#announceFrame({ event: { event } });
  }

  #handlePush(frame: ServerFrame): void {
    const { offer, offerRemoved, agentState, inbox, views, alerts } = frame;
    this.chats.handlePush(frame);
    if (offer) this.offerList.addOffer(offer);
    if (offerRemoved?.outcome === "OFFER_OUTCOME_EXPIRED")
      this.offerList.markAsMissed(offerRemoved.offerId);
    else if (offerRemoved) this.offerList.removeOffer(offerRemoved.offerId);
    if (agentState?.agent?.id === this.me.id) this.ownStatus.applyAgentState(agentState);
    if (inbox) {
      if (inbox.definitionsTag !== this.#definitionsTag) void this.reloadTeam();
      this.#definitionsTag = inbox.definitionsTag;
      this.erasures.handlePush(inbox);
    }
    if (views) this.views.applyPush(views);
    if (alerts) this.alerts.applyPush(alerts);
    this.inboxWatch.handlePush(frame);
    this.#receiveStaffRequest(frame);
    this.#announceFrame(frame);
  }

  #announceFrame(frame: ServerFrame): void {
    for (const listener of this.#frameListeners) listener(frame);
    this.notifyChange();
  }

  #receiveStaffRequest({ invitation, mention }: ServerFrame): void {
    const push = invitation ?? mention;
    const request =
      push && this.staffRequestList.addRequest(invitation ? "invitation" : "mention", push);
    // Repeated requests do not ring again.
    if (!request || push.isRepeat) return;
    this.notifier.notifyAboutRequest({
      title: staffRequestTitle(request),
      body: request.text || request.preview,
      tag: request.conversationId,
    });
  }

  #handleRejectedRequest(entry: OutboxEntry, error: Rejected): void {
    if ("send" in entry.request && error.reason === "unseen_messages") {
      entry.request.send.seenSeq = 0;
      const open = { label: t("open"), run: () => this.openConversation(entry.conversationId) };
      if (this.chats.selected?.id !== entry.conversationId) this.showToast(t("heldBack"), open);
    }
    // Failed messages stay visible and can be sent again.
    if (isMessageRequest(entry.request)) return;
    this.client.outbox.removeEntry(entry.id);
    this.actions.showRequestError(getRequestKind(entry.request), error);
  }
}
