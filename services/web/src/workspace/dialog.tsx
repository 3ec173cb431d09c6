// Modal dialogs. The browser keeps the focus inside and closes them on Esc.

import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { Button } from "../ui/buttons";
import { CloseIcon } from "../ui/icons";
import { t } from "./texts";

interface DialogProps {
  title: string;
  /** Class of a dialog with a layout of its own. */
  layout?: "drawer" | "picture-dialog";
  close(): void;
  children: ComponentChildren;
}

export function Dialog({ title, layout, close, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    dialog.current?.showModal();
    // The browser returns the focus only after Esc, and not when the element is removed.
    return () => queueMicrotask(() => document.activeElement === document.body && opener?.focus());
  }, []);
  return (
    <dialog ref={dialog} class={layout} aria-label={title} onClose={close}>
      <header>
        <h2>{title}</h2>
        <button type="button" class="icon-button" aria-label={t("close")} onClick={close}>
          <CloseIcon />
        </button>
      </header>
      {children}
    </dialog>
  );
}

interface FormDialogProps extends DialogProps {
  /** Label of the submit button. */
  submitLabel: string;
  /** For a form without fields, so that Enter submits it. */
  focusesSubmit?: boolean;
  /** Whether the form is complete. */
  canSubmit?: boolean;
  /** Submits the form. The dialog closes if this returns true. */
  submit(): Promise<boolean>;
}

export function FormDialog(props: FormDialogProps) {
  const { title, close, children, submitLabel, canSubmit = true, submit } = props;
  const onSubmit = async (event: SubmitEvent) => {
    event.preventDefault();
    if (canSubmit && (await submit())) close();
  };
  return (
    <Dialog title={title} close={close}>
      <form onSubmit={onSubmit}>
        {children}
        <div class="actions">
          <Button onClick={close}>{t("cancel")}</Button>
          <button
            type="submit"
            autofocus={props.focusesSubmit}
            class="primary"
            disabled={!canSubmit}
          >
            {submitLabel}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
