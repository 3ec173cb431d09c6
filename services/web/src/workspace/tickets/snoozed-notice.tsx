import { Button } from "../../ui/buttons";
import type { ChatProps } from "../store/chat-props";
import { t } from "./texts";
import { SnoozeIcon, WakeIcon } from "./ticket-icons";
import { snoozedText } from "./ticket-texts";

export function SnoozedNotice({ store, chat }: ChatProps) {
  const { snooze } = chat.ticket;
  if (!snooze) return null;
  return (
    <div class="snoozed-notice">
      <SnoozeIcon />
      <p>{snoozedText(snooze, store.serverTimeMs())}</p>
      {(chat.isOwn || store.isSupervisor) && (
        <Button onClick={() => void store.actions.wakeConversation(chat.id)}>
          <WakeIcon /> {t("wakeNow")}
        </Button>
      )}
    </div>
  );
}
