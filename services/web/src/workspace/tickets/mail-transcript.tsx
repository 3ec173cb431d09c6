// The button and the dialog that send the transcript by mail.

import { useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { FormDialog } from "../dialog";
import type { ChatDialogProps, ChatProps } from "../store/chat-props";
import { t } from "./texts";
import { EnvelopeIcon } from "./ticket-icons";

export function MailTranscriptButton({ store, chat }: ChatProps) {
  const [isOpen, setOpen] = useState(false);
  if (!store.welcome?.sendsMail || chat.isReadOnly) return null;
  return (
    <>
      <Button class="secondary mail-transcript" onClick={() => setOpen(true)}>
        <EnvelopeIcon /> {t("mailTranscript")}
      </Button>
      {isOpen && <MailTranscriptDialog store={store} chat={chat} close={() => setOpen(false)} />}
    </>
  );
}

function MailTranscriptDialog({ store, chat, close }: ChatDialogProps) {
  const [address, setAddress] = useState(chat.ticket.mailAddress);
  return (
    <FormDialog
      title={t("mailTranscript")}
      submitLabel={t("send")}
      canSubmit={address.trim() !== ""}
      close={close}
      submit={() => store.actions.mailTranscript(chat.id, address.trim())}
    >
      <p class="muted">{t("transcriptHint")}</p>
      <label>
        {t("recipient")}
        <input
          type="email"
          autofocus
          maxLength={254}
          value={address}
          onInput={(event) => setAddress(event.currentTarget.value)}
        />
      </label>
    </FormDialog>
  );
}
