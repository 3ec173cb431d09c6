// The composer's editor as a field of a dialog's form.

import "./composer.css";
import "./new-conversation.css";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { ComposerField, type FieldControls, keepFocusInField } from "./composer-field";
import { t } from "./texts";

interface DialogEditorProps {
  /** Markdown. */
  text: string;
  takesFocus?: boolean;
  onInput(text: string): void;
  /** Stands below the text. */
  children?: ComponentChildren;
}

export function DialogEditor(props: DialogEditorProps) {
  const controls = useRef<FieldControls>(null);
  // The dialog opens after this effect.
  useLayoutEffect(() => queueMicrotask(() => props.takesFocus && controls.current?.focus()), []);
  const onKeyDown = ({ key, ctrlKey, metaKey, target }: KeyboardEvent) => {
    const sends = key === "Enter" && (ctrlKey || metaKey);
    if (sends) (target as Element).closest("form")?.requestSubmit();
    // The editor hides Esc from the browser.
    if (key === "Escape") (target as Element).closest("dialog")?.close();
    return sends;
  };
  return (
    <div class="first-message" onClickCapture={(event) => keepFocusInField(event, controls)}>
      <span class="field-label">{t("message")}</span>
      <ComposerField
        controls={controls}
        markdown={props.text}
        placeholder=""
        attributes={{ class: "composer-field", dir: "auto", "aria-label": t("message") }}
        onInput={props.onInput}
        onCaret={() => {}}
        onKeyDown={onKeyDown}
      />
      {props.children}
    </div>
  );
}
