// Fields for a text and for a number.

import { bindText } from "../../kit";
import { Field, type FieldProps } from "./field";

interface TextFieldProps extends FieldProps<string> {
  multiline?: boolean;
  placeholder?: string;
  type?: "text" | "email" | "url" | "password" | "date" | "search";
  maxLength?: number;
  required?: boolean;
}

export function TextField(props: TextFieldProps) {
  const { value = "", onChange, placeholder, maxLength, required, type = "text" } = props;
  const text = bindText(value, (typed) => onChange(typed || undefined));
  // Browsers would fill in the password of the workspace.
  const autocomplete = type === "password" ? "new-password" : undefined;
  const shared = { ...text, autocomplete, placeholder, maxLength, required };
  return (
    <Field {...props}>
      {(control) =>
        props.multiline ? (
          <textarea rows={3} {...control} {...shared} />
        ) : (
          // Preact's types want one input type at a time.
          <input type={type as "text"} {...control} {...shared} />
        )
      }
    </Field>
  );
}

interface NumberFieldProps extends FieldProps<number> {
  min?: number;
  max?: number;
  placeholder?: string;
}

export function NumberField(props: NumberFieldProps) {
  const { value, onChange, min, max, placeholder } = props;
  return (
    <Field {...props}>
      {(control) => (
        <input
          type="number"
          class="number-input"
          {...{ ...control, min, max, placeholder }}
          value={value ?? ""}
          onInput={({ currentTarget: { valueAsNumber } }) =>
            onChange(Number.isNaN(valueAsNumber) ? undefined : valueAsNumber)
          }
        />
      )}
    </Field>
  );
}
