// The supervisor's button that removes the text and the files of one message.

import type { ConversationEvent } from "@frontdesk/client/staff";
import { Trash2Icon } from "lucide-preact";
import { useState } from "preact/hooks";
import { ConfirmDialog, IconButton } from "../kit";
import { useStaffStore } from "../store/use-workspace";
import { t } from "./texts";

export function RemoveMessageButton({
  event: { conversationId, seq },
}: {
  event: ConversationEvent;
}) {
  const store = useStaffStore();
  const [isAsking, setAsking] = useState(false);
  const remove = async () =>
    (await store.attempt(() => store.call("RemoveMessage", { conversationId, seq }))) !== undefined;
  if (!store.isSupervisor) return null;
  return (
    <>
      <IconButton
        class="icon-button small message-action"
        Icon={Trash2Icon}
        label={t("removeMessage")}
        onClick={() => setAsking(true)}
      />
      {isAsking && (
        <ConfirmDialog
          danger
          title={t("removeMessage")}
          confirmLabel={t("remove")}
          confirm={remove}
          close={() => setAsking(false)}
        >
          <p class="muted">{t("removeMessageHint")}</p>
        </ConfirmDialog>
      )}
    </>
  );
}
