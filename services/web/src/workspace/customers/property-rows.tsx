// Rows with a name and a value. A value that can be edited looks like text until it has the focus.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { renderOptions } from "../kit";
import { Property } from "../kit/property";

export interface InlineFieldProps {
  label: string;
  value: string | undefined;
  type?: "text" | "tel" | "number" | "date" | "datetime-local" | "lines";
  choices?: readonly (readonly [value: string, label: string])[];
  placeholder?: string;
  maxLength?: number;
  disabled?: boolean;
  /** Gives a false value if the server rejects. The typed text then stays. */
  save(value: string): Promise<unknown>;
}

export function EditableProperty(props: InlineFieldProps) {
  return (
    <Property name={props.label}>
      <InlineField {...props} />
    </Property>
  );
}

/** Saves on Enter and when the reader leaves the field, also by leaving the page. Esc undoes. */
function useInlineControl({ label, value = "", type, choices, disabled, save }: InlineFieldProps) {
  const [typed, setTyped] = useState<string>();
  const [isInvalid, setInvalid] = useState(false);
  const unsaved = useRef<string>(undefined);
  const reset = () => {
    unsaved.current = undefined;
    setTyped(undefined);
    setInvalid(false);
  };
  const commit = async () => {
    const text = unsaved.current;
    if (text === undefined) return;
    unsaved.current = undefined;
    const isSaved = await save(text.trim());
    if (unsaved.current !== undefined) return;
    if (isSaved || choices) return reset();
    unsaved.current = text;
    setInvalid(true);
  };
  useLayoutEffect(() => () => void commit(), []);
  return {
    class: (typed ?? value) ? "inline-field" : "inline-field muted",
    "aria-label": label,
    "aria-invalid": isInvalid,
    value: typed ?? value,
    disabled,
    onBlur: commit,
    onInput: (event: Event) => {
      const { value: text, validity } = event.currentTarget as HTMLInputElement;
      // Half a date reads as empty, which would clear the stored one.
      unsaved.current = validity.valid ? text : undefined;
      setInvalid(!validity.valid);
      setTyped(text);
      if (choices) void commit();
    },
    onKeyDown: (event: KeyboardEvent) => {
      if (event.key === "Enter" && type !== "lines") void commit();
      if (event.key !== "Escape") return;
      if (typed !== undefined) event.preventDefault();
      reset();
      (event.currentTarget as HTMLElement).blur();
    },
  };
}

export function InlineField(props: InlineFieldProps) {
  const { type = "text", choices, placeholder = "–", maxLength } = props;
  const control = useInlineControl(props);
  if (choices) return <select {...control}>{renderOptions(choices)}</select>;
  const text = { ...control, placeholder, maxLength, dir: "auto", autocomplete: "off" } as const;
  if (type === "lines") return <textarea {...text} />;
  // Preact's types want one input type at a time.
  return (
    <input
      {...text}
      type={type as "text"}
      step="any"
      max={type === "date" ? "9999-12-31" : undefined}
    />
  );
}
