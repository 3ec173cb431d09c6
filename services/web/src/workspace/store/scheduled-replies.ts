// The replies that the server keeps for an Undo or for a later time. A text that the server has not
// taken, or that was taken back, returns to the composer.

import { type ConversationEvent, parseTimestampMs, Rejected } from "@frontdesk/client/staff";
import { readStoredText, writeStoredText } from "../../ui/browser-storage";
import {
  copiesErrorText,
  isAboutUnseenMessage,
  requestErrorText,
} from "../problems/request-error-texts";
import { t } from "../texts";
import { takeDraft } from "./chat-drafts";
import type { ChatProps } from "./chat-props";
import type { StaffChat } from "./staff-chat";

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

/** The server may have stored a reply whose call got no answer, so its repetition has the same id. */
const unansweredCalls = new WeakMap<StaffChat, { content: string; id: string }>();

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
  { sendAt, resolve, translation }: SendOptions,
): Promise<boolean> {
  const { store, chat } = props;
  const { draft, draftStartSeq, blindCopies } = chat;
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
  const call = { content: JSON.stringify(request), id: takeDraft(chat).id };
  const unanswered = unansweredCalls.get(chat);
  if (unanswered?.content === call.content) call.id = unanswered.id;
  unansweredCalls.set(chat, call);
  chat.blindCopies = [];
  store.notifyChange();

  try {
    const seenSeq = taken.text ? draftStartSeq : chat.seenSeq;
    const sent = await store.call("ScheduleReply", { ...request, seenSeq, requestId: call.id });
    unansweredCalls.delete(chat);
    store.drafts.saveDraft(chat);
    if (resolve && delaySeconds > 0) offerUndo(props, sent.seq, taken);
    return true;
  } catch (error) {
    restoreDraft(props, taken, isAboutUnseenMessage(error) ? chat.seenSeq : draftStartSeq);
    store.showToast(
      isAboutUnseenMessage(error) ? t("heldBack") : copiesErrorText(error, "blind_copies"),
    );
    store.openConversation(chat.id);
    return false;
  }
}

/** For a conversation that leaves the screen. */
function offerUndo({ store, chat }: ChatProps, seq: number | undefined, content: ReplyContent) {
  const run = () => {
    store.openConversation(chat.id);
    return takeReplyBack({ store, chat: store.chats.open(chat.id) }, seq, content);
  };
  store.showToast(t("sendsAndResolves", { name: chat.visitorName }), { label: t("undoSend"), run });
}

/** Cancels the reply. With its content, it also returns to the composer. */
export async function takeReplyBack(
  props: ChatProps,
  seq: number | undefined,
  content?: ReplyContent,
): Promise<void> {
  const { store, chat } = props;
  try {
    await store.call("CancelScheduledReply", { conversationId: chat.id, seq });
    if (content) restoreDraft(props, content, chat.seenSeq);
  } catch (error) {
    const isSent = error instanceof Rejected && error.code === "ERROR_CODE_FAILED_PRECONDITION";
    store.showToast(isSent ? t("alreadySent") : requestErrorText(error));
  }
}

/** A private text in the composer must not become a reply, so its mode stays. */
function restoreDraft({ store, chat }: ChatProps, content: ReplyContent, seenSeq: number): void {
  if (!chat.hasDraft) chat.chosenMode = "reply";
  // A second click on Undo succeeds too.
  if (chat.draft !== content.text)
    chat.draft = [content.text, chat.draft].filter(Boolean).join("\n\n");
  chat.draftStartSeq = seenSeq;
  chat.blindCopies = content.blindCopies ?? [];
  chat.uploads.restoreAttachments(content.attachments ?? []);
  chat.wantsFocus = true;
  store.drafts.saveDraft(chat);
  store.notifyChange();
}
