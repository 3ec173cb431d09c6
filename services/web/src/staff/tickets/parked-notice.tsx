// Shows until when a chat is parked, and lets its owner or a supervisor wake it.

import type { StaffChat } from "../store/staff-chat";
import type { StaffStore } from "../store/staff-store";
import { t } from "./texts";
import { ParkIcon, WakeIcon } from "./ticket-icons";
import { parkedText } from "./ticket-texts";

export function ParkedNotice({ store, chat }: { store: StaffStore; chat: StaffChat }) {
  const { parking } = chat.ticket;
  if (!parking) return null;
  return (
    <div class="parked-notice">
      <ParkIcon />
      <p>{parkedText(parking, store.serverTimeMs())}</p>
      {(chat.isOwn || store.isSupervisor) && (
        <button
          type="button"
          class="secondary"
          onClick={() => void store.actions.wakeConversation(chat.id)}
        >
          <WakeIcon /> {t("wakeNow")}
        </button>
      )}
    </div>
  );
}
