// Changes and sends the draft of a conversation. A text leaves the draft only for the outbox, and
// can come back from there.

import { createRandomId, type OutboxEntry, type OutboxRequest } from "@frontdesk/client/staff";
import { originalNoteId } from "../copilot/chat-facts";
import { takeDraft } from "../store/chat-drafts";
import type { ChatProps } from "../store/chat-props";
import type { ComposerMode } from "../store/staff-chat";
import { assignConversation, reopenConversation } from "../thread/actions/conversation-changes";

/** The agent's own words for each translated reply in the outbox. */
const originals = new Map<string, { text: string; language: string }>();

function saveDraft({ store, chat }: ChatProps): void {
  store.drafts.saveDraft(chat);
  store.notifyChange();
}

export function changeDraft(props: ChatProps, text: string): void {
  props.chat.setDraft(text);
  saveDraft(props);
}

export function chooseMode(props: ChatProps, mode: ComposerMode): void {
  props.chat.chosenMode = mode;
  if (mode !== "reply") props.chat.typingSender.stopTyping();
  saveDraft(props);
}

/** The server takes no reply to a resolved conversation, or to a live one without an agent. */
function prepareReply(props: ChatProps): Promise<boolean> | undefined {
  if (props.chat.isResolved) return reopenConversation(props);
  return props.chat.needsPickToReply ? assignConversation(props, props.store.me.id) : undefined;
}

/** The original follows as a note only once its translation is stored. */
async function deliver({ store, chat }: ChatProps, id: string, request: OutboxRequest) {
  const seq = await store.client.addToOutbox(id, chat.id, request).catch(() => 0);
  const original = originals.get(id);
  if (!seq || !original) return;
  originals.delete(id);
  const clientMsgId = originalNoteId(seq, original.language);
  const addNote = { conversationId: chat.id, clientMsgId, text: original.text };
  void store.client.addToOutbox(clientMsgId, chat.id, { addNote });
}

export async function sendDraft(
  props: ChatProps,
  translation?: { text: string; language: string },
): Promise<void> {
  const { chat } = props;
  if (!chat.canSendDraft) return;
  const prepared = chat.activeMode === "reply" && prepareReply(props);
  // A second Enter may have sent the draft meanwhile.
  if (prepared && !((await prepared) && chat.canSendDraft)) return;
  const { id, request } = takeDraft(chat);
  if (translation && "send" in request) {
    originals.set(id, { ...translation, text: request.send.text ?? "" });
    request.send.text = translation.text;
  }
  void deliver(props, id, request);
  saveDraft(props);
}

/** The draft stays as it is. */
export async function sendTemplate(props: ChatProps, text: string): Promise<boolean> {
  if ((await prepareReply(props)) === false) return false;
  const clientMsgId = `template:${createRandomId()}`;
  void deliver(props, clientMsgId, { send: { conversationId: props.chat.id, clientMsgId, text } });
  return true;
}

export async function sendAgain(props: ChatProps, { id, request }: OutboxEntry): Promise<void> {
  if ("send" in request && (await prepareReply(props)) === false) return;
  void deliver(props, id, request);
}

/** Moves the text of a refused reply into the empty composer. */
export function editAgain(props: ChatProps, entry: OutboxEntry, text: string): void {
  props.chat.chosenMode = "reply";
  changeDraft(props, originals.get(entry.id)?.text ?? text);
  props.store.client.outbox.removeEntry(entry.id);
}
