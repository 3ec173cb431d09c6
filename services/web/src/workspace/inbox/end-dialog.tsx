// Confirms the end of a chat, and first asks for the required fields that are still empty.

import { findMissingFields } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { Dialog } from "../dialog";
import type { ChatDialogProps } from "../store/chat-props";
import { FieldInput } from "../tickets/field-input";
import type { ConsoleStore } from "./console-store";
import { t } from "./texts";

export function EndDialog({ store, chat: shownChat, close }: ChatDialogProps<ConsoleStore>) {
  // The page may select another chat while the dialog is open.
  const [chat] = useState(shownChat);
  // A field stays in the dialog after it has got a value.
  const [fields] = useState(() => findMissingFields(store.welcome?.fields, chat.ticket.fields));
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map());
  const getValue = (name: string) => typed.get(name) ?? chat.ticket.getFieldValue(name);
  const isComplete = fields.every(({ name }) => getValue(name).trim() !== "");
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const values = Object.fromEntries([...typed].map(([name, value]) => [name, value.trim()]));
    if (typed.size > 0 && !(await store.actions.setFields(chat.id, values))) return;
    store.resolveChat(chat);
    close();
  };
  return (
    <Dialog title={t("endQuestion", { name: chat.visitorName })} close={close}>
      <form onSubmit={submit}>
        <p class="muted">{t(fields.length > 0 ? "fillFieldsToEnd" : "endHint")}</p>
        {fields.map((field, index) => (
          <FieldInput
            key={field.name}
            field={field}
            value={getValue(field.name)}
            hasFocus={index === 0}
            onInput={(value) => setTyped(new Map(typed).set(field.name, value))}
          />
        ))}
        <div class="actions">
          <Button onClick={close}>{t("keepOpen")}</Button>
          <button type="submit" class="primary" disabled={!isComplete}>
            {t("endChat")}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
