// The first section of the details: reference, due times, priority and the site's fields.

import type { FieldDefinition } from "@frontdesk/client/staff";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { CheckIcon, CopyIcon } from "../../ui/icons";
import type { ChatProps } from "../store/chat-props";
import { FieldInput } from "./field-input";
import { t } from "./texts";
import { DueBadge } from "./ticket-badges";
import { formatMoment, getDueMs, priorityText, targetName } from "./ticket-texts";

export function TicketDetails({ store, chat }: ChatProps) {
  const { reference, dueTimes } = chat.ticket;
  return (
    <section class="ticket-details" aria-label={t("ticket")}>
      <div class="ticket-heading">
        <h2>{t("ticket")}</h2>
        {reference && <ReferenceButton reference={reference} />}
      </div>
      {dueTimes.length > 0 && (
        <dl class="due-times">
          {dueTimes.map((dueTime) => (
            <div key={dueTime.target}>
              <dt>{targetName(dueTime.target)}</dt>
              <dd title={dueTime.at && formatMoment(getDueMs(dueTime), store.serverTimeMs())}>
                <DueBadge store={store} dueTime={dueTime} isShort />
              </dd>
            </div>
          ))}
        </dl>
      )}
      <PrioritySelect store={store} chat={chat} />
      {store.welcome?.fields?.map((field) => (
        <SavedField key={field.name} store={store} chat={chat} field={field} />
      ))}
    </section>
  );
}

function ReferenceButton({ reference }: { reference: string }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async (button: HTMLElement) => {
    try {
      await navigator.clipboard.writeText(reference);
      setCopied(true);
    } catch {
      // A page without HTTPS has no clipboard API.
      getSelection()?.selectAllChildren(button.firstChild ?? button);
      setCopied(document.execCommand("copy"));
    }
  };
  return (
    <>
      <button
        type="button"
        class="reference-button"
        aria-label={t("copyReference", { reference })}
        title={t("copyReference", { reference })}
        onClick={(event) => void copy(event.currentTarget)}
        onBlur={() => setCopied(false)}
      >
        <span>{reference}</span>
        {isCopied ? <CheckIcon /> : <CopyIcon />}
      </button>
      <span class="visually-hidden" aria-live="polite">
        {isCopied && t("copied")}
      </span>
    </>
  );
}

function PrioritySelect({ store, chat }: ChatProps) {
  const id = useId();
  const [, rerender] = useState<object>();
  const named = (store.welcome?.priorities ?? []).map(({ minutes }) => minutes);
  const choices = [...new Set([...named, 0, chat.extraPriorityMinutes])].sort((a, b) => b - a);
  if (choices.length === 1) return null;
  const choose = async (minutes: number) => {
    // Rendering again returns the control to the stored value.
    if (!(await store.actions.setPriority(chat.id, minutes))) rerender({});
  };
  return (
    <div class="ticket-field">
      <label for={id}>{t("priority")}</label>
      <select
        id={id}
        value={chat.extraPriorityMinutes}
        disabled={chat.isResolved || !(chat.isOwn || store.isSupervisor)}
        onChange={(event) => void choose(Number(event.currentTarget.value))}
      >
        {choices.map((minutes) => (
          <option key={minutes} value={minutes}>
            {priorityText(store.welcome, minutes)}
          </option>
        ))}
      </select>
    </div>
  );
}

/** Saves when the agent leaves the field, also by leaving the chat. */
function SavedField({ store, chat, field }: ChatProps & { field: FieldDefinition }) {
  const { name } = field;
  const storedValue = chat.ticket.getFieldValue(name);
  const [typed, setTyped] = useState<string>();
  const [isInvalid, setInvalid] = useState(false);
  const unsaved = useRef<string>(undefined);
  const save = async () => {
    const value = unsaved.current?.trim();
    if (value === undefined) return;
    unsaved.current = undefined;
    const isStored = value === chat.ticket.getFieldValue(name);
    if (isStored) setTyped(undefined);
    const isSaved = isStored || (await store.actions.setFields(chat.id, { [name]: value }));
    if (!isSaved) unsaved.current ??= value;
    setInvalid(!isSaved);
  };
  // The typed value stays until its event arrives, or a colleague's change replaces it.
  useEffect(() => {
    if (unsaved.current === undefined) setTyped(undefined);
  }, [storedValue]);
  useEffect(() => () => void save(), []);
  return (
    <FieldInput
      field={field}
      value={typed ?? storedValue}
      isInvalid={isInvalid}
      disabled={chat.isReadOnly}
      onInput={(value) => {
        unsaved.current = value;
        setTyped(value);
      }}
      onFinish={(control) => {
        if (control.validity.valid) return void save();
        // An incomplete date reads as empty, which would clear the field.
        unsaved.current = undefined;
        setInvalid(true);
      }}
    />
  );
}
