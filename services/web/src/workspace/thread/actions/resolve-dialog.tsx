// Asks for the required fields that are still empty, and then resolves the conversation.

import { findMissingFields } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { FormDialog } from "../../kit";
import { resolveConversation } from "./conversation-changes";
import type { ChatDialogProps } from "../../store/chat-props";
import { FieldInput } from "../../tickets/field-input";
import { t } from "../texts";

export function ResolveDialog({ store, chat, close, onDone }: ChatDialogProps) {
  // A field stays in the dialog after it has got a value.
  const [fields] = useState(() => findMissingFields(store.welcome?.fields, chat.ticket.fields));
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map());
  const getValue = (name: string) => typed.get(name) ?? chat.ticket.getFieldValue(name);
  const isComplete = fields.every(({ name }) => getValue(name).trim() !== "");
  const submit = async () => {
    const values = Object.fromEntries([...typed].map(([name, value]) => [name, value.trim()]));
    if (typed.size > 0 && !(await store.actions.setFields(chat.id, values))) return false;
if (await resolveConversation({ store, chat })) onDone?.();
return true;
};
return (
<FormDialog title={t("fillFields")} submitLabel={t("command.resolve")} canSubmit={isComplete} submit={submit} close={close}>
        {fields.map((field, index) => (
          <FieldInput
            key={field.name}
            field={field}
            value={getValue(field.name)}
            hasFocus={index === 0}
            onInput={(value) => setTyped(new Map(typed).set(field.name, value))}
          />
        ))}
</FormDialog>
  );
}
