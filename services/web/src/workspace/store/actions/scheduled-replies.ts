// The replies that the server keeps for an Undo or for a later time. A text that the server has not
// taken, or that was taken back, returns to the composer.

import {
  type Attachment,
  type ConversationEvent,
  createRandomId,
  parseTimestampMs,
  Rejected,
} from "@frontdesk/client/staff";
import { readStoredText, writeStoredText } from "../../../ui/browser-storage";
import type { StoredFile } from "../../../ui/files/stored-files";
import {
  copiesErrorText,
  isAboutUnseenMessage,
  requestErrorText,
} from "../../problems/request-error-texts";
import { t } from "../../texts";
import type { SeenEvents, StaffChat } from "../chat/staff-chat";
import type { ChatProps } from "../chat-props";
import { joinTexts, takeDraft } from "../unsent/chat-drafts";
import { offerUndo } from "./undo";

/** The server's `MAX_UNDO_SEND_TIME`. A resolve sends a reply that is due within this time. */
const MAX_UNDO_SECONDS = 30;
const DEFAULT_UNDO_SECONDS = 10;
export const UNDO_SECONDS = [0, DEFAULT_UNDO_SECONDS, MAX_UNDO_SECONDS];
const UNDO_KEY = "frontdesk:workspace:undo-send";

type ReplyContent = NonNullable<ConversationEvent["replyScheduled"]>;

export interface UnsentReply {
  event: ConversationEvent;
  content: ReplyContent;
  state: "undoable" | "later" | "held";
  sendAtMs: number;
}

export interface SendOptions {
  sendAt?: string;
  resolve?: boolean;
  translation?: { text: string; language: string };
}

/** The last reply that waits for an Undo, and the event after which it has changed its conversation. */
const undoableReplies = new WeakMap<StaffChat, { seq?: number; undoAfterSeq: number }>();

export function getUndoSeconds(): number {
  const stored = readStoredText("localStorage", UNDO_KEY);
  return UNDO_SECONDS.find((seconds) => String(seconds) === stored) ?? DEFAULT_UNDO_SECONDS;
}

export function setUndoSeconds(seconds: number): void {
  writeStoredText("localStorage", UNDO_KEY, String(seconds));
}

/** The server records each hold, cancellation and sending as an event, so this only pairs them up. */
export function listUnsentReplies({ store, chat }: ChatProps): UnsentReply[] {
  const replies = new Map<number | undefined, UnsentReply>();
  for (const event of chat.events) {
    const { replyScheduled: content, replyStopped, messageRemoved, message } = event;
    const stopped = replies.get(replyStopped?.seq);
    if (content?.text || content?.attachments) {
      const sendAtMs = parseTimestampMs(content.sendAt, 0);
      const waitMs = sendAtMs - Math.max(store.serverTimeMs(), Date.parse(event.at));
      const state = waitMs > MAX_UNDO_SECONDS * 1_000 ? "later" : "undoable";
      replies.set(event.seq, { event, content, sendAtMs, state });
    } else if (stopped && replyStopped?.held) stopped.state = "held";
    else if (message) replies.delete(message.scheduledSeq);
    else replies.delete((replyStopped ?? messageRemoved)?.seq);
  }
  return [...replies.values()];
}

/** Returns whether the server has the reply. Until then the browser's storage keeps the draft. */
export async function scheduleDraft(
  props: ChatProps,
  delaySeconds: number,
  undoAfterSeq: number,
  { sendAt, resolve, translation }: SendOptions,
): Promise<boolean> {
  const { store, chat } = props;
  const { draft, seenByDraft, blindCopies } = chat;
  const attachments = chat.uploads.uploadedAttachments;
  const taken = { text: draft.trim(), attachments, blindCopies };
  const request = {
    conversationId: chat.id,
    text: translation?.text ?? taken.text,
    attachmentIds: attachments.map(({ id }) => id),
    blindCopies,
    resolve,
    ...(sendAt ? { sendAt } : { delaySeconds }),
  };
  const content = JSON.stringify(request);
  const id =
    (chat.unansweredCall?.content === content && chat.unansweredCall.id) || createRandomId();
  const files = chat.uploads.storedFiles.slice(0, attachments.length);
  chat.unansweredCall = { id, content };
  chat.leavingReply = { text: taken.text, files, blindCopies };
  takeDraft(chat);
  chat.blindCopies = [];
  store.drafts.saveDraft(chat);
  store.notifyChange();

  try {
    const sent = await store.call("ScheduleReply", { ...request, ...seenByDraft, requestId: id });
    if (!sendAt) undoableReplies.set(chat, { seq: sent.seq, undoAfterSeq });
    chat.unansweredCall = chat.leavingReply = undefined;
    store.drafts.saveDraft(chat);
    if (resolve && delaySeconds > 0) offerToTakeBack(props, sent.seq, taken);
    return true;
  } catch (error) {
    chat.leavingReply = undefined;
    restoreDraft(props, taken, isAboutUnseenMessage(error) ? chat.seen : seenByDraft, files);
    store.showToast(
      isAboutUnseenMessage(error) ? t("heldBack") : copiesErrorText(error, "blind_copies"),
    );
    store.openConversation(chat.id);
    return false;
  }
}

/** For a conversation that leaves the screen. */
function offerToTakeBack(
  { store, chat }: ChatProps,
  seq: number | undefined,
  content: ReplyContent,
) {
  const undo = () => {
    store.openConversation(chat.id);
    return takeReplyBack({ store, chat: store.chats.open(chat.id) }, seq, content);
  };
  const text = t("sendsAndResolves", { name: chat.visitorName });
  offerUndo(store, { action: "sendAndResolve", text, undo });
}

/** Cancels the reply. With its content, it also returns to the composer. */
export async function takeReplyBack(
  props: ChatProps,
  seq: number | undefined,
  content?: ReplyContent,
): Promise<void> {
  const { store, chat } = props;
  try {
    const undoable = undoableReplies.get(chat);
    const undoAfterSeq = undoable?.seq === seq ? undoable?.undoAfterSeq : undefined;
    await store.call("CancelScheduledReply", { conversationId: chat.id, seq, undoAfterSeq });
    if (!content) return;
    restoreDraft(props, content, chat.seen);
    // The thread also has the replies of merged conversations, and each has its own composer.
    if (store.chats.selected?.mergedChats.includes(chat)) store.openConversation(chat.id);
  } catch (error) {
    const isSent = error instanceof Rejected && error.reason === "reply_not_scheduled";
    store.showToast(isSent ? t("alreadySent") : requestErrorText(error));
  }
}

/** A private text in the composer must not become a reply, so its mode stays. */
function restoreDraft(
  { store, chat }: ChatProps,
  content: ReplyContent,
  seen: SeenEvents,
  files = (content.attachments ?? []).map(toKeptFile),
): void {
  if (!chat.hasDraft) chat.chosenMode = "reply";
  // A second click on Undo succeeds too.
  if (chat.draft !== content.text) chat.draft = joinTexts([content.text, chat.draft]);
  chat.draftStart = seen;
  chat.blindCopies = [...new Set([...(content.blindCopies ?? []), ...chat.blindCopies])];
  const newerFiles = chat.uploads.storedFiles.filter(({ key }) =>
    files.every((file) => file.key !== key),
  );
  chat.uploads.showStoredFiles([...files, ...newerFiles]);
  chat.wantsFocus = true;
  store.drafts.saveDraft(chat);
  store.notifyChange();
}

/** The server keeps the file of a reply that it has scheduled, so the browser needs no copy. */
function toKeptFile(attachment: Attachment): StoredFile {
  return { key: attachment.id, name: attachment.name ?? "", attachment };
}
