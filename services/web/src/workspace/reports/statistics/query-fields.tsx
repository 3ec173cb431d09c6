// Fields whose value is a parameter of the page's address.

import { Labeled, renderOptions } from "../../kit";
import { currentRoute } from "../../navigation/router";
import { changeQuery } from "./report-address";

interface QuerySelectProps {
  name: string;
  label: string;
  value: string;
  options: readonly (readonly [value: string, label: string])[];
  onChange?(value: string): void;
}

export function QuerySelect({ name, label, value, options, onChange }: QuerySelectProps) {
  const change = onChange ?? ((value: string) => changeQuery({ [name]: value }));
  return (
    <select
      name={name}
      aria-label={label}
      value={value}
      onChange={(event) => change(event.currentTarget.value)}
    >
      {renderOptions(options)}
    </select>
  );
}

/** A whole number. Without `initial`, the field may stay empty. */
export interface NumberParameter {
  name: string;
  min: number;
  max: number;
  initial?: number;
}

/** A number beyond the limits counts as the nearest limit, and an empty field as `initial` or 0. */
export function readNumber({ name, min, max, initial = 0 }: NumberParameter): number {
  const value = Number.parseInt(currentRoute().query.get(name) ?? "", 10);
  return Number.isNaN(value) ? initial : Math.min(max, Math.max(min, value));
}

export function QueryNumber(props: NumberParameter & { label: string; placeholder?: string }) {
  const { name, min, max, initial, label, placeholder } = props;
  const shownValue = () => String(readNumber(props) || (initial === undefined ? "" : 0));
  return (
    <Labeled label={label}>
      <input
        type="number"
        {...{ min, max, placeholder }}
        // The text stays as it is typed while the field has the focus.
        ref={(input) => {
          if (input && input !== document.activeElement) input.value = shownValue();
        }}
        onInput={(event) => changeQuery({ [name]: event.currentTarget.value })}
        onBlur={(event) => {
          event.currentTarget.value = shownValue();
        }}
      />
    </Labeled>
  );
}
