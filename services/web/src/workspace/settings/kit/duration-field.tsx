// A duration as a number and a unit.

import { useState } from "preact/hooks";
import { renderOptions } from "../../kit";
import {
  type DurationUnit,
  formatDuration,
  largestWholeUnit,
  parseDuration,
  UNIT_SECONDS,
} from "../../language/document-durations";
import { t } from "../texts";
import { Field, type FieldProps } from "./field";

interface DurationFieldProps extends FieldProps<string> {
  units?: readonly DurationUnit[];
  /** The duration that applies while the field is empty. */
  usual?: string;
}

export function DurationField(props: DurationFieldProps) {
  const { value, onChange, units = ["s", "m", "h", "d"] } = props;
  const seconds = parseDuration(value);
  // The typed amount stays as it is, or "60" seconds would turn into "1" minute under the fingers.
  const [typed, setTyped] = useState<{ amount: string; unit: DurationUnit; seconds?: number }>();
  const isTyped = typed !== undefined && typed.seconds === seconds;
  const usual = parseDuration(props.usual);
  const emptyUnit = usual ? largestWholeUnit(usual) : (units.find((unit) => unit !== "s") ?? "s");
  const unit = isTyped ? typed.unit : seconds ? largestWholeUnit(seconds) : emptyUnit;
  const amount = isTyped
    ? typed.amount
    : `${seconds ? seconds / UNIT_SECONDS[unit] : (seconds ?? "")}`;
  const usualAmount = Number(usual) / UNIT_SECONDS[unit];
  const placeholder = Number.isInteger(usualAmount) ? `${usualAmount}` : undefined;
  const change = (amount: string, unit: DurationUnit) => {
    const seconds =
      amount === "" ? undefined : Math.round(Math.abs(Number(amount)) * UNIT_SECONDS[unit]);
    setTyped({ amount, unit, seconds });
    onChange(seconds === undefined ? undefined : formatDuration(seconds));
  };
  return (
    <Field {...props}>
      {(control) => (
        <div class="duration-input">
          <input
            type="number"
            class="number-input"
            min={0}
            step="any"
            {...{ ...control, placeholder }}
            value={amount}
            onInput={(event) => change(event.currentTarget.value, unit)}
          />
          <select
            aria-label={t("unitOf", { label: props.label })}
            value={unit}
            onChange={(event) => change(amount, event.currentTarget.value as DurationUnit)}
          >
            {renderOptions(new Map([...units, unit].map((one) => [one, t(`unit.${one}`)])))}
          </select>
        </div>
      )}
    </Field>
  );
}
