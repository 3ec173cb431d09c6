// A text that people copy to somewhere else, such as a key.

import { CheckIcon, CopyIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { Button } from "../../kit";
import { t } from "../texts";
import { Field } from "./field";

interface CopyFieldProps {
  label: string;
  value: string;
  help?: ComponentChildren;
  multiline?: boolean;
}

export function CopyField({ label, value, help, multiline }: CopyFieldProps) {
  const box = useRef<HTMLDivElement>(null);
  const [copied, setCopied] = useState<string>();
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(value);
    } catch {
      // A page without HTTPS has no clipboard API.
      box.current?.querySelector<HTMLInputElement>("input, textarea")?.select();
      if (!document.execCommand("copy")) return;
    }
    setCopied(value);
  };
  const text = { value, readOnly: true, spellcheck: false };
  return (
    <Field label={label} help={help}>
      {(control) => (
        <div ref={box} class="input-with-button copy-input">
          {multiline ? (
            <textarea rows={3} {...control} {...text} />
          ) : (
            <input {...control} {...text} />
          )}
          <Button onClick={copy} onBlur={() => setCopied(undefined)}>
            {copied === value ? <CheckIcon /> : <CopyIcon />}
            <span aria-live="polite">{copied === value ? t("copied") : t("copy")}</span>
          </Button>
        </div>
      )}
    </Field>
  );
}
