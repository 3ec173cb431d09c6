// The first message to a phone number: a template on WhatsApp, or a free text by SMS.

import { createRandomId } from "@frontdesk/client/staff";
import { useMemo, useState } from "preact/hooks";
import { describeLength } from "../channels/reply-limits";
import { findChannel } from "../channels/site-channels";
import { useTemplateFields } from "../channels/template-dialog";
import { Button, FormDialog, Labeled, Notice } from "../kit";
import { causeOfError } from "../problems/problem-cause";
import { describeFailure } from "../problems/problem-texts";
import { useStaffStore } from "../store/use-workspace";
import { DialogEditor } from "./dialog-editor";
import { type DraftProps, RecipientRow } from "./first-message-draft";
import { t } from "./texts";

export default function MessengerStep({ draft, change, close }: DraftProps & { close(): void }) {
  const store = useStaffStore();
  const { channel, to } = draft;
  const needsTemplate = findChannel(channel)?.hasTemplates;
  const template = useTemplateFields(needsTemplate ? channel : undefined);
  const text = needsTemplate ? template.text : (draft.text ?? "");
  const [name, setName] = useState(draft.ownName ?? "");
  const [error, setError] = useState<unknown>();
  const requestId = useMemo(createRandomId, [text, name]);

  const submit = async () => {
    const kind = "FIRST_MESSAGE_KIND_MESSENGER";
    const message = { channel, to, text, requestId, customer: { name } };
    const state = await store.call("CreateConversation", { kind, ...message }).catch(setError);
    if (!state) return false;

    change({ text: "" });
    store.chats.follow(state);
    store.openConversation(state.conversationId);
    return true;
  };

  return (
    <FormDialog
      title={t("newConversation")}
      layout="wide"
      submitLabel={t("send")}
      canSubmit={text.trim() !== ""}
      submit={submit}
      close={close}
    >
      <RecipientRow draft={draft} change={change} />
      <Labeled label={t("recipientName")}>
        <input
          maxLength={80}
          value={name}
          onInput={(event) => setName(event.currentTarget.value)}
        />
      </Labeled>
      {needsTemplate ? (
        template.fields
      ) : (
        <DialogEditor text={text} takesFocus onInput={(text) => change({ text })}>
          <p class="field-help">{describeLength({ countsSmsSegments: true }, text)}</p>
        </DialogEditor>
      )}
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
