import { Button } from "../../ui/buttons";
import type { ChatProps } from "../store/chat-props";
import { t } from "./texts";
import { ParkIcon, WakeIcon } from "./ticket-icons";
import { parkedText } from "./ticket-texts";

export function ParkedNotice({ store, chat }: ChatProps) {
  const { parking } = chat.ticket;
  if (!parking) return null;
  return (
    <div class="parked-notice">
      <ParkIcon />
      <p>{parkedText(parking, store.serverTimeMs())}</p>
      {(chat.isOwn || store.isSupervisor) && (
        <Button onClick={() => void store.actions.wakeConversation(chat.id)}>
          <WakeIcon /> {t("wakeNow")}
        </Button>
      )}
    </div>
  );
}
