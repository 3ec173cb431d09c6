// The widget's colour: one of a few, from the browser's picker, or by its code.

import { useState } from "preact/hooks";
import { bindText } from "../../../kit";
import { type FieldProps, useUnfinishedField } from "../../kit";
import { FieldGroup } from "../../kit/field";
import { t } from "./texts";

/** The widget's colour if the site has none. */
const DEFAULT_COLOR = "#0b6b63";

const PRESETS = [
  ["green", DEFAULT_COLOR],
  ["blue", "#1d5bd6"],
  ["purple", "#6b3fd0"],
  ["pink", "#c2266d"],
  ["orange", "#c8480e"],
  ["black", "#22272b"],
] as const;

export function ColorField(props: FieldProps<string>) {
  const { value: color = DEFAULT_COLOR, onChange } = props;
  /** An incomplete code stays out of the draft. */
  const [typed, setTyped] = useState<string>();
  const choose = (chosen: string) => {
    setTyped(undefined);
    onChange(chosen === DEFAULT_COLOR ? undefined : chosen);
  };
  const isCode = (text: string) => /^#?[0-9a-f]{6}$/i.test(text);
  const type = (text: string) => {
    if (isCode(text)) choose(`#${text.replace("#", "").toLowerCase()}`);
    else setTyped(text);
  };
  useUnfinishedField(typed !== undefined, {
    label: t("colorCode"),
    discard: () => setTyped(undefined),
  });
  const [hasLeft, setLeft] = useState(false);
  const problem = hasLeft && typed !== undefined ? t("colorCodeProblem") : undefined;
  return (
    <FieldGroup {...props} problem={problem}>
      <div class="color-input">
        {PRESETS.map(([name, preset]) => (
          <button
            key={name}
            type="button"
            class="color-swatch"
            style={{ background: preset }}
            aria-label={t(`color.${name}`)}
            aria-pressed={preset === color}
            onClick={() => choose(preset)}
          />
        ))}
        <span class="color-code">
          <input type="color" aria-label={t("ownColor")} {...bindText(color, choose)} />
          <input
            aria-label={t("colorCode")}
            aria-invalid={problem ? true : undefined}
            spellcheck={false}
            value={typed ?? color}
            onInput={(event) => type(event.currentTarget.value.trim())}
            onFocus={() => setLeft(false)}
            onBlur={() => setLeft(true)}
          />
        </span>
      </div>
    </FieldGroup>
  );
}
