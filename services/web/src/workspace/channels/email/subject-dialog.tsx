// Edits the subject of a conversation.

import { useState } from "preact/hooks";
import { bindText, FormDialog, Labeled, useSeenVersion } from "../../kit";
import { requestErrorText } from "../../problems/request-error-texts";
import type { ChatDialogProps } from "../../store/chat-props";
import { t } from "./texts";

export default function SubjectDialog(props: ChatDialogProps) {
  const { store, chat } = props;
  const [subject, setSubject] = useState(chat.ticket.subject);
  const edit = useSeenVersion(chat.detailsSeq, () => ({
    version: chat.detailsSeq,
    text: chat.ticket.subject,
  }));
  const update = async (seenSeq?: number) =>
    store.chats.follow(
      await store.call("UpdateConversation", { conversationId: chat.id, subject, seenSeq }),
    );
  return (
    <FormDialog
      title={t("editSubject")}
      submitLabel={t("saveSubject")}
      submit={() => edit.save(update)}
      describeError={requestErrorText}
      close={props.close}
    >
      <Labeled label={t("subject")} help={t("subjectHint")}>
        <input autofocus dir="auto" maxLength={1_000} {...bindText(subject, setSubject)} />
      </Labeled>
      {edit.conflict}
    </FormDialog>
  );
}
