// Keeps the tabs of a browser in step where the server does not: drafts, read marks, and requests
// that were dismissed.

import { writeStoredText } from "../../ui/browser-storage";
import type { StaffChat } from "./chat/staff-chat";
import type { StaffStore } from "./staff-store";

const READ_MARK_KEY = "frontdesk:workspace:read-mark";

export function shareReadMark(chat: StaffChat): void {
  writeStoredText("localStorage", READ_MARK_KEY, `${chat.id} ${chat.ownReadSeq}`);
}

export function applyChangeOfOtherTab(store: StaffStore, change: StorageEvent): void {
  if (change.key === READ_MARK_KEY) {
    const [id, seq] = (change.newValue ?? "").split(" ");
    const chat = store.chats.get(id);
    if (chat && Number(seq) > chat.ownReadSeq) chat.ownReadSeq = Number(seq);
  } else if (change.key?.includes(":drafts:")) {
    for (const id of store.drafts.listChangedDrafts(change)) {
      const chat = store.chats.get(id);
      // A reply that is on its way is still stored, and must not return to the field.
      if (chat && !chat.isErased && !chat.leavingReply) store.drafts.restoreDraft(chat);
      store.drafts.restoreRoomDraft(id);
    }
  } else store.staffRequestList.removeDismissedRequests();
  store.notifyChange();
}
