// Resolves, moves, snoozes and marks a conversation. Each says why it could not.

import { ConnectionLostError, isMessageRequest } from "@frontdesk/client/staff";
import { runCommand } from "../../../navigation/commands";
import { isAboutUnseenMessage, requestErrorText } from "../../../problems/request-error-texts";
import {
  assignConversation,
  moveToQueue,
  undoPuttingAside,
} from "../../../store/actions/conversation-updates";
import { listUnsentReplies } from "../../../store/actions/scheduled-replies";
import { offerUndo, type UndoableAction } from "../../../store/actions/undo";
import type { SeenEvents } from "../../../store/chat/staff-chat";
import type { ChatProps } from "../../../store/chat-props";
import { snoozedText } from "../../tickets/ticket-texts";
import { t } from "../texts";

/**
 * A conversation must not leave the screen with a reply that the customer will never get, nor after
 * a gap in the connection, in which the customer may have written.
 */
async function waitForOwnMessages({ store, chat }: ChatProps): Promise<boolean> {
  const { welcome } = store;
  if (chat.uploads.isAwaited) {
    store.showToast(t("waitsForUpload"));
    return false;
  }
  if ((await chat.runningCall) === false) return false;
  const { outbox } = store.client;
  const messages = outbox
    .getConversationEntries(chat.id)
    .filter((one) => isMessageRequest(one.request));
  const last = messages.findLast(({ status }) => status !== "failed");
  // Adding a known entry only waits for it.
  if (last && store.isConnected)
    await outbox.addEntry(last.id, chat.id, last.request).catch(() => {});
  if (!store.isConnected || store.welcome !== welcome) {
    store.showToast(requestErrorText(new ConnectionLostError()));
    return false;
  }
  const isHeld = listUnsentReplies({ store, chat }).some(({ state }) => state === "held");
  const hasFailed = isHeld || messages.some(({ status }) => status === "failed");
  if (hasFailed) store.showToast(t("hasUnsentMessage"));
  return !hasFailed;
}

function offerReturn(
  props: ChatProps,
  action: UndoableAction,
  text: string,
  seen: SeenEvents,
): void {
  const undo = async () =>
    (await undoPuttingAside(props, seen.seenSeq)) && props.store.openConversation(props.chat.id);
  offerUndo(props.store, { action, text, undo });
}

/** Does not wait for the server. A message that is newer than `seen` brings the conversation back. */
export async function resolveConversation(
  props: ChatProps,
  seen = props.chat.seen,
): Promise<boolean> {
  const { store, chat } = props;
  if (!(await waitForOwnMessages(props))) return false;
  const later = listUnsentReplies(props).find(({ state }) => state === "later");
  if (later) {
    const run = () => snoozeConversation(props, later.content.sendAt, seen);
    store.showToast(t("hasScheduledReply"), { label: t("snoozeUntilSent"), run });
    return false;
  }
  void store.client.sendRequest({ resolve: { conversationId: chat.id, ...seen } }).then(
    () => offerReturn(props, "resolve", t("resolvedWith", { name: chat.visitorName }), seen),
    (error) => {
      store.actions.showRequestError("resolve", error);
      if (isAboutUnseenMessage(error)) store.openConversation(chat.id);
    },
  );
  return true;
}

export async function markAsSpam(props: ChatProps): Promise<boolean> {
  const { store, chat } = props;
  const { seen } = chat;
  const request = { conversationId: chat.id, ...seen };
  const isMarked = !!(await store.attempt(() => store.call("MarkSpam", request)));
  if (isMarked) offerReturn(props, "spam", t("markedSpam"), seen);
  return isMarked;
}

export async function moveConversation(props: ChatProps, queue: string): Promise<boolean> {
  const { store, chat } = props;
  const before = { queue: chat.queue, agentId: chat.ticket.assignee?.id };
  if (!(await moveToQueue(props, queue))) return false;

  const undo = async () => {
    if (!(await moveToQueue(props, before.queue))) return;
    // The move has removed an assignee who does not serve the other queue.
    const now = store.chats.get(chat.id) ?? chat;
    if (before.agentId && before.agentId !== now.ticket.assignee?.id)
      await assignConversation({ store, chat: now }, before.agentId);
    store.openConversation(chat.id);
  };
  const text = t("wasMoved", { queue: store.queueTitle(queue) });
  // An agent who is limited to her queues cannot fetch the conversation back.
  if (chat.isInaccessible) store.showToast(text);
  else offerUndo(store, { action: "move", text, undo });
  return true;
}

/** Leaves the conversation first, because the selected one is read at once. */
export async function markAsUnread({ store, chat }: ChatProps): Promise<void> {
  store.chats.selected = undefined;
  runCommand("back-to-list");
  await store.attempt(() => store.call("MarkUnread", { conversationId: chat.id }));
}

/** Without a time it is the customer's turn. A message that is newer than `seen` prevents the snooze. */
export async function snoozeConversation(
  props: ChatProps,
  until: string | undefined,
  seen: SeenEvents,
): Promise<boolean> {
  const { store, chat } = props;
  const wakesOn = until ? "WAKES_ON_TIME" : "WAKES_ON_REPLY";
  const snooze = { conversationId: chat.id, ...seen, until, wakesOn } as const;
  if (!(await waitForOwnMessages(props)) || !(await store.actions.sendOrShowError({ snooze })))
    return false;
  offerReturn(props, "snooze", snoozedText({ until }, store.serverTimeMs()), seen);
  return true;
}
