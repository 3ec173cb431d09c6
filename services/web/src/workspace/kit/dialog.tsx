// Modal dialogs. The browser keeps the focus inside and closes them on Esc.

import { XIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { t } from "./texts";

interface DialogProps {
  title: string;
  layout?: "wide" | "drawer" | "palette" | "picture-dialog";
  close(): void;
  children?: ComponentChildren;
}

export function Dialog({ title, layout, close, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    dialog.current?.showModal();
    // Without `autofocus`, the browser would begin at the button that closes the dialog.
    const findControl = (selector: string) => dialog.current?.querySelector<HTMLElement>(selector);
    if (!findControl("[autofocus]"))
      findControl("form :is(input, select, textarea, .actions button):enabled")?.focus();
    // The browser returns the focus only after Esc, and not when the element is removed.
    return () => queueMicrotask(() => document.activeElement === document.body && opener?.focus());
  }, []);
  // A click beside a form must not throw away what was typed.
  const closesOnBackdrop = layout === "palette" || layout === "drawer";
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: the browser handles Esc
    <dialog
      ref={dialog}
      class={layout}
      aria-label={title}
      onClose={close}
      onClick={(event) => closesOnBackdrop && event.target === dialog.current && close()}
    >
      {layout !== "palette" && (
        <div class="dialog-header">
          <h2>{title}</h2>
          <Button class="icon-button" aria-label={t("close")} onClick={close}>
            <XIcon />
          </Button>
        </div>
      )}
      {children}
    </dialog>
  );
}

interface FormDialogProps extends DialogProps {
  submitLabel: string;
  /** For a form without fields, so that Enter submits it. */
  focusesSubmit?: boolean;
  /** Whether the form is complete. */
  canSubmit?: boolean;
  /** Whether the action destroys something. */
  danger?: boolean;
  /** The dialog closes if this returns true. It is not called again while it runs. */
  submit(): Promise<boolean> | boolean;
}

export function FormDialog(props: FormDialogProps) {
  const { title, layout, close, children, submitLabel, canSubmit = true, submit } = props;
  const [isBusy, setBusy] = useState(false);
  const onSubmit = async (event: SubmitEvent) => {
    event.preventDefault();
    event.stopPropagation();
    if (isBusy || !canSubmit) return;
    setBusy(true);
    try {
      if (await submit()) close();
    } finally {
      setBusy(false);
    }
  };
  return (
    <Dialog title={title} layout={layout} close={close}>
      <form onSubmit={onSubmit}>
        {children}
        <div class="actions">
          <Button onClick={close}>{t("cancel")}</Button>
          <button
            type="submit"
            autofocus={props.focusesSubmit}
            class={props.danger ? "primary danger" : "primary"}
            disabled={!canSubmit}
            aria-busy={isBusy}
          >
            {submitLabel}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

interface ConfirmDialogProps extends Omit<FormDialogProps, "submit" | "submitLabel"> {
  confirmLabel: string;
  /** The dialog stays open if this gives `false`. */
  confirm(): unknown;
}

/** Asks before an action that is hard to undo. */
export function ConfirmDialog({ confirmLabel, confirm, ...props }: ConfirmDialogProps) {
  const submit = async () => (await confirm()) !== false;
  return <FormDialog {...props} submitLabel={confirmLabel} submit={submit} />;
}
