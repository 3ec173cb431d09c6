// Merges the shown conversation with another one, and separates the two again.

import { useState } from "preact/hooks";
import { PickerDialog } from "../../kit";
import { offerUndo } from "../../store/actions/undo";
import type { ChatDialogProps, ChatProps } from "../../store/chat-props";
import { usePagedAnswer } from "../../store/paged-answer";
import { hitTitle } from "../tickets/ticket-texts";
import { t } from "./texts";

export async function mergeConversation(props: ChatProps, otherConversationId: string) {
  const { store, chat } = props;
  const request = { conversationId: chat.id, otherConversationId };
  const state = await store.attempt(() => store.call("MergeConversations", request));
  if (!state) return;

  // The agent knows what she has merged, so that alone must not hold her reply back.
  chat.draftStart = {
    ...chat.draftStart,
    seenMergedUntil: chat.draftStart.seenMergedUntil ?? state.lastEventAt,
  };
  store.drafts.saveDraft(chat);
  const undo = () => unmergeConversation(props, otherConversationId);
  offerUndo(store, { action: "merge", text: t("merged"), undo });
}

async function unmergeConversation({ store, chat }: ChatProps, otherConversationId: string) {
  const request = { conversationId: chat.id, otherConversationId };
  if (await store.attempt(() => store.call("UnmergeConversations", request)))
    store.showToast(t("unmerged"));
}

/** Begins with the customer's other conversations. */
export function MergeDialog(props: ChatDialogProps) {
  const { id, ticket, visitor } = props.chat;
  const [text, setText] = useState("");
  const found = usePagedAnswer(
    "SearchConversations",
    text.trim() ? { text } : { customerId: visitor.id },
  );

  const options = (found.pages[0]?.hits ?? []).map(({ conversation, excerpt, unverified }) => ({
    value: conversation?.conversationId ?? id,
    label: hitTitle({ conversation, excerpt }) || (conversation?.reference ?? ""),
    hint: unverified ? t("mayBeAnother") : conversation?.visitor?.name,
  }));
  const taken = [id, ...ticket.mergedIds, ...ticket.sideIds];
  return (
    <PickerDialog
      label={t("findOther")}
      options={options.filter(({ value }) => !taken.includes(value))}
      isLoading={found.isLoading}
      onSearch={setText}
      onPick={(other) => mergeConversation(props, other)}
      close={props.close}
    />
  );
}

export function UnmergeDialog(props: ChatDialogProps) {
  const merged = props.chat.ticket.mergedIds.flatMap((id) => props.store.chats.get(id) ?? []);
  const options = merged
    .filter((chat) => !chat.isReadOnly)
    .map((chat) => ({ value: chat.id, label: chat.ticket.reference, hint: chat.visitorName }));
  return (
    <PickerDialog
      label={t("chooseToUnmerge")}
      options={options}
      onPick={(other) => unmergeConversation(props, other)}
      close={props.close}
    />
  );
}
