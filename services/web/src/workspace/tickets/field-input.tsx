// The control of one typed field.

import type { FieldDefinition } from "@frontdesk/client/staff";
import { useId } from "preact/hooks";
import { t } from "./texts";
import { titleOf } from "./ticket-texts";

/** The server accepts this many bytes, and refuses a longer text with a message. */
const MAX_TEXT_LENGTH = 500;

const INPUT_TYPES: Record<string, string> = {
  FIELD_KIND_NUMBER: "number",
  FIELD_KIND_DATE: "date",
};

interface FieldInputProps {
  field: FieldDefinition;
  value: string;
  isInvalid?: boolean;
  hasFocus?: boolean;
  disabled?: boolean;
  onInput(value: string): void;
  /** The agent has chosen a value, pressed Enter or left the control. */
  onFinish?(control: HTMLInputElement | HTMLSelectElement): void;
}

export function FieldInput(props: FieldInputProps) {
  const { field, value, isInvalid, hasFocus, disabled, onInput, onFinish } = props;
  const id = useId();
  const { choices = [], required } = field;
  const control = {
    id,
    value,
    disabled,
    autofocus: hasFocus,
    "aria-required": required,
    "aria-invalid": isInvalid,
  };
  return (
    <div class="ticket-field">
      <label for={id}>{titleOf(field)}</label>
      {required && value === "" && <small>{t("required")}</small>}
      {field.kind === "FIELD_KIND_CHOICE" ? (
        <select
          {...control}
          onChange={({ currentTarget }) => {
            onInput(currentTarget.value);
            onFinish?.(currentTarget);
          }}
        >
          <option value="">–</option>
          {/* The site may have removed the chosen value since. */}
          {[...new Set([...choices, value])].filter(Boolean).map((choice) => (
            <option key={choice} value={choice}>
              {choice}
            </option>
          ))}
        </select>
      ) : (
        <input
          {...control}
          // Preact's types want one input type at a time.
          type={(INPUT_TYPES[field.kind ?? ""] ?? "text") as "text"}
          step="any"
          max={field.kind === "FIELD_KIND_DATE" ? "9999-12-31" : undefined}
          maxLength={MAX_TEXT_LENGTH}
          autocomplete="off"
          onInput={({ currentTarget }) => onInput(currentTarget.value)}
          onBlur={({ currentTarget }) => onFinish?.(currentTarget)}
          onKeyDown={({ key, isComposing, currentTarget }) => {
            if (key === "Enter" && !isComposing) onFinish?.(currentTarget);
          }}
        />
      )}
    </div>
  );
}
