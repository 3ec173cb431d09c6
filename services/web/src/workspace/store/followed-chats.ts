// The conversations whose events this tab receives: the agent's own, those on the screen, and the
// last ones opened. It unsubscribes from all others, so that a tab can stay open for weeks.

import type {
  ConversationEvent,
  ConversationState,
  ServerFrame,
  TurnState,
} from "@frontdesk/client/staff";
import { t } from "../texts";
import { findDeclinedTransfer } from "./chat/declined-transfer";
import { isVisitorMessage, StaffChat } from "./chat/staff-chat";
import { shareReadMark } from "./other-tabs";
import { pacedTask, serialTask } from "./serial-task";
import type { StaffStore } from "./staff-store";

/** With the live chats, these two stay below the 100 conversations that a Hello can resume. */
const MAX_RECENT_CHATS = 30;
const MAX_OWN_INBOX_CHATS = 50;
/** Leaves most of a person's 30 requests a second to the page. */
const BACKGROUND_FOLLOW_INTERVAL_MS = 200;
/** Only newer messages cause a notification. */
const MAX_NOTIFIED_MESSAGE_AGE_MS = 7_000;
/** Longer conversations are loaded from near their end. Older events are loaded on demand. */
const MAX_FULLY_LOADED_EVENTS = 200;
const RECENT_EVENTS_TO_LOAD = 100;

export class FollowedChats {
  readonly #store: StaffStore;
  /** The one that was opened last comes last. */
  readonly #chats = new Map<string, StaffChat>();
  readonly #heldChats: StaffChat[] = [];
  /** Own conversations that are not followed yet. */
  #backlog: Pick<ConversationState, "conversationId" | "headSeq">[] = [];
  readonly #dismissedSeqs = new WeakMap<StaffChat, number>();
  #awaitsPaint = false;
  selected: StaffChat | undefined;

  constructor(store: StaffStore) {
    this.#store = store;
  }

  get(id: string | undefined): StaffChat | undefined {
    return this.#chats.get(id ?? "");
  }

  get all(): StaffChat[] {
    return [...this.#chats.values()];
  }

  /** The open conversations of which the agent is the assignee or a guest, the oldest first. */
  get own(): StaffChat[] {
    return this.all.filter(takesPart).sort((a, b) => a.startedAt - b.startedAt);
  }

  /** Follows any conversation. A `state` from a list may be old, so it only fills an empty chat. */
  open(id: string, state?: ConversationState): StaffChat {
    const chat = this.#getOrCreate(id);
    this.#chats.delete(id);
    this.#chats.set(id, chat);
    chat.isWatching = true;
    if (chat.isInaccessible) return chat;
    if (state && !chat.phase) chat.applyConversationState(state);
    this.#subscribe(chat, state?.headSeq);
    return chat;
  }

  /** Applies the state in an answer, and follows from there. */
  follow(state: ConversationState): void {
    const chat = this.#getOrCreate(state.conversationId);
    this.#renewDoubtfulSubscription(chat);
    chat.applyConversationState(state);
    this.#subscribe(chat, state.headSeq);
    this.#store.notifyChange();
  }

  /** Follows a conversation at least until the returned function is called. */
  hold(id: string): () => void {
    const chat = this.open(id);
    this.#renewDoubtfulSubscription(chat);
    this.#heldChats.push(chat);
    this.#notifyAfterPaint();
    return () => void this.#heldChats.splice(this.#heldChats.indexOf(chat), 1);
  }

  /** The conversation is on the screen until the returned function is called. */
  select(chat: StaffChat): () => void {
    const release = this.hold(chat.id);
    this.selected = chat;
    this.markSelectedRead();
    return () => {
      release();
      if (this.selected === chat) this.selected = undefined;
      this.#notifyAfterPaint();
    };
  }

  /** Only the assignee's reading is stored in the conversation, so others cancel their emails here. */
  #dismissNotifications(chat: StaffChat): void {
    const { me, welcome } = this.#store;
    if (!welcome?.sendsEmail || chat.isAssignee || document.hidden) return;
    const group = [chat, this.selected, ...[...chat.ticket.mergedIds].map((id) => this.get(id))];
    const isFollowing = group.some((member) => member?.ticket.followerIds.has(me.id));
    const { seq = 0 } =
      chat.events.findLast(
        ({ seq, message, note }) =>
          seq <= chat.shownSeq &&
          (isFollowing ? message || note : note?.mentions?.some(({ id }) => id === me.id)),
      ) ?? {};
    if (seq <= (this.#dismissedSeqs.get(chat) ?? 0)) return;

    this.#dismissedSeqs.set(chat, seq);
    // A failure costs one needless email.
    this.#store.call("DismissNotifications", { conversationId: chat.id, seq }).catch(() => {});
  }

  markSelectedRead(): void {
    this.markRead(this.selected);
  }

  /** Reports only what the thread has shown, because the customer sees it as "Read". */
  markRead(chat: StaffChat | undefined): void {
    if (chat) this.#dismissNotifications(chat);
    if (!chat?.countsAsRead || document.hidden || chat.shownSeq <= chat.ownReadSeq) return;
    chat.ownReadSeq = chat.shownSeq;
    this.#store.client.markRead(chat.id, chat.ownReadSeq);
    shareReadMark(chat);
    this.#notifyAfterPaint();
  }

  /** A conversation that has just opened does not wait for the whole page to render again. */
  #notifyAfterPaint(): void {
    if (this.#awaitsPaint) return;
    this.#awaitsPaint = true;
    requestAnimationFrame(() => {
      this.#awaitsPaint = false;
      setTimeout(() => this.#store.notifyChange());
    });
  }

  // ---- Messages from the server -------------------------------------------

  async loadOwnChats(): Promise<void> {
    const { actions, offerList, me } = this.#store;
    const reply = await actions.sendUntilAnswered({ listConversations: { limit: 100 } });
    for (const state of reply?.conversationList?.conversations ?? []) {
      if (state.offer) offerList.addOffer(state.offer);
      if ([state.agent, ...(state.guests ?? [])].some((one) => one?.id === me.id))
        this.follow(state);
      else if (state.phase === "CONVERSATION_PHASE_INBOX") this.#backlog.push(state);
    }
    void this.#followBacklog();
    this.#store.notifyChange();
  }

  handleState(state: ConversationState, comesWithEvent = false): void {
    const chat = this.#getOrCreate(state.conversationId);
    chat.applyConversationState(state);
    this.#removeStoredDataIfErased(chat);
    // Only the state of a subscription is sure to have it; those in lists and with events are not.
    if (!comesWithEvent) chat.setVisitorLeftAt(state.visitorLeftAt);
    this.markSelectedRead();
    this.#store.notifyChange();
  }

  handleEvent(event: ConversationEvent, turnState?: TurnState): void {
    const store = this.#store;
    const chat = this.#getOrCreate(event.conversationId);
    const isNew = event.seq > chat.ownReadSeq && isVisitorMessage(event);
    chat.applyEvent(event, turnState);
    // The server does not tell the agent's other devices what the agent has read.
    if (event.message && event.by?.id === store.me.id && this.selected !== chat)
      chat.ownReadSeq = Math.max(chat.ownReadSeq, event.seq);
    const isRecent = store.serverTimeMs() - Date.parse(event.at) < MAX_NOTIFIED_MESSAGE_AGE_MS;
    if (isNew && isRecent && (chat.isOwn || takesPart(chat))) {
      const isSeen = this.selected === chat && document.hasFocus();
      store.notifier.notifyAboutMessage(event.seq, isSeen, {
        title: chat.visitorName,
        body: event.message?.text || t("sentFile"),
        tag: chat.id,
      });
    }
    const isGivenToMe =
      event.assigneeChanged?.assignee?.id === store.me.id && event.by?.id !== store.me.id;
    if (isGivenToMe && isRecent && chat.waitingSince !== undefined) {
      const title = t("isWaiting", { name: chat.visitorName });
      store.notifier.notifyAboutRequest({ title, body: "", tag: chat.id });
    }
    if (isRecent && findDeclinedTransfer(chat.events, event)?.by?.id === store.me.id) {
      const colleague = event.offerEnded?.agent?.name ?? "";
      store.showToast(t("transferDeclined", { colleague, name: chat.visitorName }));
    }
    // A history arrives as many events at once, and needs only one report.
    queueMicrotask(() => this.markSelectedRead());
  }

  handlePush(frame: ServerFrame): void {
    const { typing, readReceipt, visitorPresence, assignment } = frame;
    if (typing) this.get(typing.conversationId)?.applyTypingPush(typing);
    if (readReceipt) this.get(readReceipt.conversationId)?.applyReadReceipt(readReceipt);
    this.get(visitorPresence?.conversationId)?.setVisitorLeftAt(visitorPresence?.leftAt);
    this.#checkSelectedSubscription(frame);
    if (!assignment?.conversationId) return;
    this.#backlog.unshift({ conversationId: assignment.conversationId });
    void this.#followBacklog();
  }

  handleAccessLost(id: string): void {
    const chat = this.get(id);
    if (chat) chat.isInaccessible = true;
    this.#store.notifyChange();
  }

  handleReplay(id: string): void {
    const chat = this.get(id);
    if (!chat) return;
    chat.forgetEvents();
    // Other events may now come with the same numbers.
    chat.shownSeq = 0;
  }

  /** A draft usually names the customer, and can no longer be sent. */
  #removeStoredDataIfErased(chat: StaffChat): void {
    if (!chat.isErased) return;
    this.#store.drafts.saveDraft(chat);
    this.#store.drafts.restoreDraft(chat);
    this.#store.staffRequestList.removeConversationRequests(chat.id);
    this.#store.offerList.forgetMissedChat(chat.id);
  }

  // ---- Subscriptions ------------------------------------------------------

  readonly #followBacklog = serialTask(async () => {
    this.#backlog = this.#backlog.slice(0, MAX_OWN_INBOX_CHATS);
    const next = this.#backlog.shift();
    if (!next) return;
    const chat = this.#getOrCreate(next.conversationId);
    this.#renewDoubtfulSubscription(chat);
    this.#subscribe(chat, next.headSeq);
    await new Promise((resolve) => setTimeout(resolve, BACKGROUND_FOLLOW_INTERVAL_MS));
    void this.#followBacklog();
  });

  /** Does nothing if the conversation is followed. */
  #subscribe(chat: StaffChat, headSeq = 0): void {
    const isCut = chat.events.length === 0 && headSeq > MAX_FULLY_LOADED_EVENTS;
    const seq = isCut ? headSeq - RECENT_EVENTS_TO_LOAD : lastSeq(chat);
    this.#store.client.follower.followConversation(chat.id, seq);
    if (isCut) void this.#store.actions.loadStartEvent(chat);
  }

  /** A change of the selected conversation shows in its list, or perhaps only in a count. */
  #checkSelectedSubscription({ list, views, inbox }: ServerFrame): void {
    const chat = this.selected;
    if (!chat || !this.#isDoubtful(chat)) return;
    const row = list?.rows?.find(({ conversation }) => conversation.conversationId === chat.id);
    const isBehind = (row?.conversation.headSeq ?? 0) > lastSeq(chat);
    const hasLeftList = chat.isOpen && list?.removedIds?.includes(chat.id);
    if (isBehind || hasLeftList) this.#renewDoubtfulSubscription(chat);
    else if (inbox || (views && !chat.isResolved)) void this.#renewSelectedSubscription();
  }

  readonly #renewSelectedSubscription = pacedTask(() => {
    if (this.selected) this.#renewDoubtfulSubscription(this.selected);
  });

  /** The server silently ends an agent's subscription when a colleague gets the conversation. */
  #isDoubtful(chat: StaffChat): boolean {
    const mayHaveEnded = !this.#store.isSupervisor && !takesPart(chat) && chat.events.length > 0;
    return mayHaveEnded || chat.isInaccessible;
  }

  #renewDoubtfulSubscription(chat: StaffChat): void {
    if (!this.#isDoubtful(chat)) return;
    this.#store.client.follower.unfollowConversation(chat.id);
    this.#subscribe(chat);
  }

  #getOrCreate(id: string): StaffChat {
    const known = this.get(id);
    if (known) return known;
    this.#forgetOldChats();
    const store = this.#store;
    const chat: StaffChat = new StaffChat(id, {
      me: () => store.me,
      rights: store,
      onChange: () => store.notifyChange(),
      sendTyping: (typing) => store.client.sendTyping(id, typing),
      findChat: (otherId) => this.get(otherId),
      uploadFile: (file, options) => store.fileTransfer.upload(id, file, options),
      fileRules: () => store.welcome,
      contents: store.drafts.contents,
      saveDraft: () => store.drafts.saveDraft(chat),
    });
    store.drafts.restoreDraft(chat);
    this.#chats.set(id, chat);
    return chat;
  }

  #forgetOldChats(): void {
    const idle = this.all.filter((chat) => !this.#heldChats.includes(chat) && !chat.hasDraft);
    for (const { id } of [
      ...idle.filter((chat) => !takesPart(chat)).slice(0, -MAX_RECENT_CHATS),
      ...idle.filter((chat) => takesPart(chat) && chat.isInInbox).slice(0, -MAX_OWN_INBOX_CHATS),
    ]) {
      this.#chats.delete(id);
      this.#store.client.unfollowConversation(id);
    }
  }
}

function takesPart({ isOpen, role }: StaffChat): boolean {
  return isOpen && (role === "assignee" || role === "guest");
}

function lastSeq(chat: StaffChat): number {
  return chat.events.at(-1)?.seq ?? 0;
}
