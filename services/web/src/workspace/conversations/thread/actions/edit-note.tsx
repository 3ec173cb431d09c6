// The button and the dialog with which agents correct their own notes.

import { PencilIcon } from "lucide-preact";
import { useRef, useState } from "preact/hooks";
import type { MessageLine } from "../../../../ui/thread/thread-lines";
import { FormDialog, IconButton, useSeenVersion } from "../../../kit";
import { useCommands } from "../../../navigation/commands";
import { describeFailure } from "../../../problems/problem-texts";
import type { StaffChat } from "../../../store/chat/staff-chat";
import { useStaffStore } from "../../../store/use-workspace";
import { DialogEditor } from "../../composer/dialog-editor";
import { t } from "../texts";

export default function EditNoteButton({ line, chat }: { line: MessageLine; chat: StaffChat }) {
  const store = useStaffStore();
  const [text, setText] = useState<string>();
  const note = { conversationId: line.event?.conversationId, seq: line.event?.seq };
  const run = () => setText(line.text);
  const shown = { version: chat.seenSeq, text: line.text };
  const latest = useRef(shown);
  latest.current = shown;
  const edit = useSeenVersion(shown.version, () => latest.current, text !== undefined);
  const last = chat.events.findLast((event) => event.note && event.by?.id === store.me.id);
  const isLast = chat === store.chats.selected && last?.seq === note.seq;
  useCommands(t("conversation"), [
    isLast && { id: "edit-note", title: t("editNote"), Icon: PencilIcon, run },
  ]);

  return (
    <>
      <IconButton
        class="icon-button small message-action"
        Icon={PencilIcon}
        label={t("editNote")}
        onClick={run}
      />
      {text !== undefined && (
        <FormDialog
          title={t("editNote")}
          layout="wide"
          submitLabel={t("saveNote")}
          canSubmit={text.trim() !== ""}
          submit={() =>
            edit.save((seenSeq) => store.call("UpdateNote", { ...note, text, seenSeq }))
          }
          describeError={describeFailure}
          close={() => setText(undefined)}
        >
          <DialogEditor text={text} takesFocus onInput={setText} />
          {edit.conflict}
        </FormDialog>
      )}
    </>
  );
}
