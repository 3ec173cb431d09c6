// The button and the dialog with which agents correct their own notes.

import { PencilIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import type { MessageLine } from "../../../ui/thread-lines";
import { DialogEditor } from "../../composer/dialog-editor";
import { FormDialog, IconButton } from "../../kit";
import { describeFailure } from "../../problems/problem-texts";
import { useStaffStore } from "../../store/use-workspace";
import { t } from "../texts";

export default function EditNoteButton({ line }: { line: MessageLine }) {
  const store = useStaffStore();
  const [text, setText] = useState<string>();
  const note = { conversationId: line.event?.conversationId, seq: line.event?.seq };
  return (
    <>
      <IconButton
        class="icon-button small message-action"
        Icon={PencilIcon}
        label={t("editNote")}
        onClick={() => setText(line.text)}
      />
      {text !== undefined && (
        <FormDialog
          title={t("editNote")}
          layout="wide"
          submitLabel={t("saveNote")}
          canSubmit={text.trim() !== ""}
          submit={() => store.call("UpdateNote", { ...note, text })}
          describeError={describeFailure}
          close={() => setText(undefined)}
        >
          <DialogEditor text={text} takesFocus onInput={setText} />
        </FormDialog>
      )}
    </>
  );
}
