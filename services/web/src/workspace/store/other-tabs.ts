// Keeps the tabs of a browser in step where the server does not: drafts, read marks, and requests
// that were dismissed.

import { writeStoredText } from "../../ui/browser-storage";
import type { StaffChat } from "./staff-chat";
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
    for (const chat of store.chats.all) {
      // A draft that the storage had no room for stays, and so does that of an erased chat.
      if (change.oldValue?.includes(chat.id) && !chat.isErased) {
        chat.draft = "";
        chat.blindCopies = [];
      }
      store.drafts.restoreDraft(chat);
    }
  } else store.staffRequestList.removeDismissedRequests();
  store.notifyChange();
}
