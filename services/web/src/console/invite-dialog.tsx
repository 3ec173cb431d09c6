// A dialog that asks a colleague to join a chat as a guest.

import { useState } from "preact/hooks";
import { ColleaguePicker, useAvailableTeam } from "../staff/colleague-picker";
import { FormDialog } from "../staff/dialog";
import type { StaffChat } from "../staff/staff-chat";
import { countExcessCharacters, ExcessNotice, MAX_TEXT_BYTES } from "../ui/text-limit";
import type { ConsoleStore } from "./console-store";

interface InviteDialogProps {
  store: ConsoleStore;
  chat: StaffChat;
  close(): void;
}

export function InviteDialog({ store, chat, close }: InviteDialogProps) {
  const team = useAvailableTeam(store, close);
  const [agentId, setAgentId] = useState<string>();
  const [note, setNote] = useState("");
  const excess = countExcessCharacters(note, MAX_TEXT_BYTES.invitationNote);
  const submit = async () => {
    if (!agentId || !(await store.actions.inviteColleague(chat.id, agentId, note.trim())))
      return false;
    store.showToast("Invitation sent. Your colleague appears here after joining.");
    return true;
  };
  return (
    <FormDialog
      title={`Invite to the chat with ${chat.visitorName}`}
      close={close}
      submitLabel="Invite"
      canSubmit={Boolean(agentId) && excess === 0}
      submit={submit}
    >
      <ColleaguePicker
        legend="A colleague"
        store={store}
        team={team}
        excludedIds={chat.guests.map((guest) => guest.id)}
        selectedId={agentId}
        onSelect={setAgentId}
      />
      <label>
        Note for your colleague
        <textarea
          rows={3}
          dir="auto"
          value={note}
          onInput={(event) => setNote(event.currentTarget.value)}
        />
      </label>
      <ExcessNotice excess={excess} />
    </FormDialog>
  );
}
