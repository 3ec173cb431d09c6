// The first message to a phone number: a template on WhatsApp, or a free text by SMS.

import { useState } from "preact/hooks";
import { describeLength } from "../../channels/messengers/reply-limits";
import { findChannel } from "../../channels/messengers/site-channels";
import { useTemplateFields } from "../../channels/messengers/template-dialog";
import { Button, FormDialog, Labeled, Notice } from "../../kit";
import { causeOfError } from "../../problems/problem-cause";
import { describeFailure } from "../../problems/problem-texts";
import { useStaffStore } from "../../store/use-workspace";
import { DialogEditor } from "./dialog-editor";
import { DraftFiles } from "./draft-files";
import { type DraftProps, RecipientRow } from "./first-message-draft";
import { t } from "./texts";

export default function MessengerStep(props: DraftProps & { close(): void }) {
  const { draft, change, send, uploads, close } = props;
  const { channel, to, ownName: name = "" } = draft;
  // The draft may have begun as an email.
  const hasFiles = uploads.uploads.length > 0;
  const needsTemplate = findChannel(channel)?.hasTemplates;
  const template = useTemplateFields(needsTemplate ? channel : undefined);
  const text = needsTemplate ? template.text : (draft.text ?? "");
  const [error, setError] = useState<unknown>();

  const submit = () => {
    const kind = "FIRST_MESSAGE_KIND_MESSENGER";
    return send({ kind, channel, to, text, customer: { name } }).catch((failure) => {
      setError(failure);
      return false;
    });
  };

  return (
    <FormDialog
      title={t("newConversation")}
      layout="wide"
      submitLabel={t("send")}
      canSubmit={text.trim() !== "" && !hasFiles}
      keepsInput={!needsTemplate}
      submit={submit}
      close={close}
    >
      <RecipientRow draft={draft} change={change} />
      <Labeled label={t("recipientName")}>
        <input
          maxLength={80}
          value={name}
          onInput={(event) => change({ ownName: event.currentTarget.value })}
        />
      </Labeled>
      {needsTemplate ? (
        template.fields
      ) : (
        <DialogEditor text={text} takesFocus onInput={(text) => change({ text })}>
          <p class="field-help">{describeLength({ countsSmsSegments: true }, text)}</p>
        </DialogEditor>
      )}
      {hasFiles && <Notice tone="warning">{t("noFilesInFirstMessage")}</Notice>}
      <DraftFiles uploads={uploads} />
      <p class="field-help">
        {t("consentHint")} {t("firstMessageHint")}
      </p>
      {error !== undefined && <Rejection error={error} close={close} />}
    </FormDialog>
  );
}

function Rejection({ error, close }: { error: unknown; close(): void }) {
  const store = useStaffStore();
  const conversationId = causeOfError(error)?.arguments?.conversation;
  const open = (id: string) => {
    close();
    store.openConversation(id);
  };
  return (
    <Notice tone="bad">
      {describeFailure(error)}{" "}
      {conversationId && (
        <Button class="secondary small" onClick={() => open(conversationId)}>
          {t("openUnresolved")}
        </Button>
      )}
    </Notice>
  );
}
