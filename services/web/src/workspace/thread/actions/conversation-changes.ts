// Resolves, snoozes, reopens and assigns a conversation. Each returns false after it has said why
// it could not.

import { ConnectionLostError, isMessageRequest, Refused } from "@frontdesk/client/staff";
import type { ChatProps } from "../../store/chat-props";
import { requestErrorText } from "../../store/request-error-texts";
import { snoozedText } from "../../tickets/ticket-texts";
import { t } from "../texts";

type ChangeMethod = `${"Reopen" | "Update" | "Unassign" | "Pick" | "Assign"}Conversation`;

const CONFLICT_TEXTS: Partial<Record<ChangeMethod, string>> = {
  PickConversation: t("pickFailed"),
  AssignConversation: t("assignFailed"),
};

async function change(
  { store, chat }: ChatProps,
  method: ChangeMethod,
  fields?: { queue?: string; agentId?: string },
) {
  try {
    const state = await store.call(method, { conversationId: chat.id, ...fields });
    // The answer has only the id if the agent may no longer read the conversation.
    if (state.phase) store.chats.follow(state);
    else store.chats.handleAccessLost(chat.id);
    return true;
  } catch (error) {
    const isConflict = error instanceof Refused && error.code === "ERROR_CODE_FAILED_PRECONDITION";
    store.showToast((isConflict && CONFLICT_TEXTS[method]) || requestErrorText(error));
    return false;
  }
}

export function reopenConversation(props: ChatProps): Promise<boolean> {
  return change(props, "ReopenConversation");
}

export function moveToQueue(props: ChatProps, queue: string): Promise<boolean> {
  return change(props, "UpdateConversation", { queue });
}

/** Without an agent it removes the assignee. */
export function assignConversation(
  props: ChatProps,
  agentId: string | undefined,
): Promise<boolean> {
  const { store, chat } = props;
  if (!agentId) return change(props, "UnassignConversation");
  if (agentId === store.me.id && !chat.draft) chat.chosenMode = "reply";
  // Unlike an assignment, a pick fails if a colleague was first.
  if (agentId === store.me.id && !chat.ticket.assignee) return change(props, "PickConversation");
  return change(props, "AssignConversation", { agentId });
}

/**
 * A conversation must not leave the screen with a reply that the customer will never get, nor after
 * a gap in the connection, in which the customer may have written.
 */
async function waitForOwnMessages({ store, chat }: ChatProps): Promise<boolean> {
  const { welcome } = store;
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
  const hasFailed = messages.some(({ status }) => status === "failed");
  if (hasFailed) store.showToast(t("hasUnsentMessage"));
  return !hasFailed;
}

function offerUndo(props: ChatProps, text: string): void {
  const run = async () =>
    (await reopenConversation(props)) && props.store.openConversation(props.chat.id);
  props.store.showToast(text, { label: t("undo"), run });
}

/** Does not wait for the server. It is never repeated: later it could hide an unseen message. */
export async function resolveConversation(props: ChatProps): Promise<boolean> {
  const { store, chat } = props;
  if (!(await waitForOwnMessages(props))) return false;
  void store.actions
    .sendOrShowError({ resolve: { conversationId: chat.id } })
    .then((reply) => reply && offerUndo(props, t("resolvedWith", { name: chat.visitorName })));
  return true;
}

/** Without a time it is the customer's turn. A message after `seenSeq` prevents the snooze. */
export async function snoozeConversation(
  props: ChatProps,
  until: string | undefined,
  seenSeq: number,
): Promise<boolean> {
  const { store, chat } = props;
  const wakesOn = until ? "WAKES_ON_TIME" : "WAKES_ON_REPLY";
  const snooze = { conversationId: chat.id, seenSeq, until, wakesOn } as const;
  if (!(await waitForOwnMessages(props)) || !(await store.actions.sendOrShowError({ snooze })))
    return false;
  offerUndo(props, snoozedText({ until }, store.serverTimeMs()));
  return true;
}
