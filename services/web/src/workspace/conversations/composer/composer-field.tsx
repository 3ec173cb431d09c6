// The composer's text field. A plain field takes Markdown until the editor has loaded, and stays if
// the download fails.

import type { RefObject } from "preact";
import { useEffect, useImperativeHandle, useLayoutEffect, useRef, useState } from "preact/hooks";

export type TextFormat = "strong" | "em" | "code" | "link" | "bulletList" | "orderedList" | "quote";

export interface FieldControls {
  focus(): void;
  /** Replaces the selection, and `replacedLength` characters before it. */
  insert(
    text: string,
    options?: { replacedLength?: number; isMarkdown?: boolean; beginsWord?: boolean },
  ): void;
  /** Only the editor has these. */
  formats?: {
    has(format: TextFormat): boolean;
    /** Whether the caret is in a list, a quote or a block of code. */
    isInBlock(): boolean;
    toggle(format: TextFormat): void;
    /** False if the address is not allowed. */
    addLink(address: string): boolean;
  };
}

export interface FieldProps {
  markdown: string;
  placeholder: string;
  attributes: Record<string, string>;
  controls: RefObject<FieldControls | null>;
  onInput(markdown: string): void;
  /** Gets the line up to the caret after typing, and an empty text after any other change. */
  onCaret(typedText: string): void;
  /** Returns whether it has used the key. */
  onKeyDown(event: KeyboardEvent): boolean;
}

/** The field as the lists see it that complete a word. */
export interface CompletedField {
  typedText: string;
  insert: FieldControls["insert"];
  closeLists(): void;
}

/**
 * Handles a click before a button beside the field does. If the button kept the focus, Ctrl+Enter
 * would do nothing and letters would run shortcuts. A dialog that it opens also returns to the field.
 */
export function keepFocusInField(
  { target, currentTarget }: Event,
  controls: FieldProps["controls"],
) {
  const button = (target as Element).closest("button:not([aria-haspopup])");
  const popup = button?.closest("dialog, [role=menu]") ?? null;
  if (button && !(currentTarget as Element).contains(popup)) controls.current?.focus();
}

let LoadedField: typeof PlainField | undefined;

export function ComposerField(props: FieldProps) {
  const [{ Field, hadFocus }, setField] = useState({
    Field: LoadedField ?? PlainField,
    hadFocus: false,
  });
  useEffect(() => {
    if (Field !== PlainField) return;
    const load = async () => {
      LoadedField = (await import("./editor/rich-field")).RichField;
      setField({
        Field: LoadedField,
        hadFocus: document.activeElement?.matches(".composer-field") === true,
      });
    };
    load().catch(() => {});
  }, []);
  useLayoutEffect(() => {
    if (hadFocus) props.controls.current?.focus();
  }, [Field]);
  return <Field {...props} />;
}

function PlainField({ markdown, placeholder, attributes, controls, ...on }: FieldProps) {
  const element = useRef<HTMLTextAreaElement>(null);
  const report = ({ value, selectionStart }: HTMLTextAreaElement) => {
    on.onInput(value);
    on.onCaret(value.slice(0, selectionStart));
  };
  useImperativeHandle(
    controls,
    (): FieldControls => ({
      focus: () => element.current?.focus(),
      insert(text, { replacedLength = 0 } = {}) {
        const field = element.current as HTMLTextAreaElement;
        field.setRangeText(text, field.selectionStart - replacedLength, field.selectionEnd, "end");
        field.focus();
        report(field);
      },
    }),
  );
  return (
    <textarea
      {...attributes}
      ref={element}
      value={markdown}
      placeholder={placeholder}
      onInput={(event) => report(event.currentTarget)}
      onKeyDown={(event) => on.onKeyDown(event) && event.preventDefault()}
    />
  );
}
