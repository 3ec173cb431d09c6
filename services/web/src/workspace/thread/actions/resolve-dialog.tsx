// Asks for the required fields that are still empty, and then resolves the conversation.

import { type FieldDefinition, findMissingFields } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { FormDialog, Labeled, renderOptions } from "../../kit";
import type { ChatDialogProps } from "../../store/chat-props";
import { titleOf } from "../../tickets/ticket-texts";
import { t } from "../texts";
import { resolveConversation } from "./conversation-changes";

export function ResolveDialog({ store, chat, close, onDone }: ChatDialogProps) {
  const [fields] = useState(() => findMissingFields(store.welcome?.fields, chat.ticket.fields));
  const [values, setValues] = useState<Record<string, string>>({});
  // The dialog covers the messages that arrive while it is open.
  const [seenSeq] = useState(chat.seenSeq);
  const isComplete = Object.values(values).filter(Boolean).length === fields.length;
  const submit = async () => {
    if (!(await store.actions.trySend({ setFields: { conversationId: chat.id, values } })))
      return false;
    if (await resolveConversation({ store, chat }, seenSeq)) onDone?.();
    return true;
  };
  return (
    <FormDialog
      title={t("fillFields")}
      submitLabel={t("command.resolve")}
      canSubmit={isComplete}
      submit={submit}
      close={close}
    >
      {fields.map((field) => (
        <Labeled key={field.name} label={titleOf(field)}>
          <FieldControl
            field={field}
            setValue={(value) => setValues({ ...values, [field.name]: value })}
          />
        </Labeled>
      ))}
    </FormDialog>
  );
}

function FieldControl({
  field,
  setValue,
}: {
  field: FieldDefinition;
  setValue(value: string): void;
}) {
  const onInput = (event: Event) => setValue((event.target as HTMLInputElement).value.trim());
  const control = { autofocus: true, onInput };
  if (field.kind === "FIELD_KIND_NUMBER") return <input {...control} type="number" step="any" />;
  if (field.kind === "FIELD_KIND_DATE") return <input {...control} type="date" max="9999-12-31" />;
  if (field.kind !== "FIELD_KIND_CHOICE") return <input {...control} maxLength={500} />;
  return (
    <select {...control}>
      {renderOptions(["", ...(field.choices ?? [])].map((choice) => [choice, choice || "–"]))}
    </select>
  );
}
