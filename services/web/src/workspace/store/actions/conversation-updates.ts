// Reopens, moves and assigns a conversation. Each returns false after it has said why it could not.

import { Rejected } from "@frontdesk/client/staff";
import { isAboutUnseenMessage, requestErrorText } from "../../problems/request-error-texts";
import { t } from "../../texts";
import type { SeenEvents } from "../chat/staff-chat";
import type { ChatProps } from "../chat-props";

type ChangeMethod = `${"Reopen" | "Update" | "Unassign" | "Pick" | "Assign"}Conversation`;

async function change(
  { store, chat }: ChatProps,
  method: ChangeMethod,
  fields?: {
    queue?: string;
    seenSeq?: number;
    agentId?: string;
    following?: boolean;
    undoAfterSeq?: number;
  },
): Promise<boolean> {
  try {
    const state = await store.call(method, { conversationId: chat.id, ...fields });
    // The answer has only the id if the agent may no longer read the conversation.
    if (state.phase) store.chats.follow(state);
    else store.chats.handleAccessLost(chat.id);
    return true;
  } catch (error) {
    const isConflict = error instanceof Rejected && error.code === "ERROR_CODE_FAILED_PRECONDITION";
    if (isConflict && method === "PickConversation" && mustGoOnline({ store, chat })) {
      const run = () => goOnlineAndPick({ store, chat });
      store.showToast(t("pickNeedsOnline"), { label: t("goOnlineAndPick"), run });
    } else store.showToast(requestErrorText(error));
    return false;
  }
}

export function reopenConversation(props: ChatProps): Promise<boolean> {
  return change(props, "ReopenConversation");
}

/** Takes back the resolve or the snooze that has followed this event. */
export function undoPuttingAside(props: ChatProps, undoAfterSeq: number): Promise<boolean> {
  return change(props, "ReopenConversation", { undoAfterSeq });
}

/**
 * A conversation stays resolved if the server will hold the reply back. The reply is then sent all
 * the same, so that the agent gets the usual choices for it.
 */
export async function reopenForReply(
  { store, chat }: ChatProps,
  { seenSeq, seenMergedUntil }: Partial<SeenEvents>,
): Promise<boolean> {
  const request = { conversationId: chat.id, replySeenSeq: seenSeq, seenMergedUntil };
  try {
    store.chats.follow(await store.call("ReopenConversation", request));
    return true;
  } catch (error) {
    if (isAboutUnseenMessage(error)) return true;
    store.showToast(requestErrorText(error));
    return false;
  }
}

export function moveToQueue(props: ChatProps, queue: string): Promise<boolean> {
  return change(props, "UpdateConversation", { queue, seenSeq: props.chat.detailsSeq });
}

/** Only an agent who is online can take a live chat. */
export function mustGoOnline({ store, chat }: ChatProps): boolean {
  return chat.isLive && store.agentState.status !== "AGENT_STATUS_ONLINE";
}

export async function goOnlineAndPick(props: ChatProps): Promise<boolean> {
  if (mustGoOnline(props)) await props.store.setStatus("AGENT_STATUS_ONLINE");
  return assignConversation(props, props.store.me.id);
}

export function setFollowing(props: ChatProps, following: boolean): Promise<boolean> {
  return change(props, "UpdateConversation", { following, seenSeq: props.chat.detailsSeq });
}

/** Without an agent it removes the assignee. */
export function assignConversation(
  props: ChatProps,
  agentId: string | undefined,
): Promise<boolean> {
  const { store, chat } = props;
  if (!agentId) return change(props, "UnassignConversation");
  if (agentId === store.me.id && !chat.hasDraft) chat.chosenMode = "reply";
  // Unlike an assignment, a pick fails if a colleague was first.
  if (agentId === store.me.id && !chat.ticket.assignee) return change(props, "PickConversation");
  return change(props, "AssignConversation", { agentId });
}
