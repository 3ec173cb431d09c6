// Asks before an action that is hard to undo.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../../../ui/buttons";
import { Dialog } from "../../dialog";
import { t } from "../texts";

interface ConfirmDialogProps {
  title: string;
  confirmLabel: string;
  /** Whether the action destroys something. */
  danger?: boolean;
  /** The dialog stays open if this gives `false`. */
  confirm(): unknown;
  close(): void;
  children?: ComponentChildren;
}

export function ConfirmDialog(props: ConfirmDialogProps) {
  const { title, confirmLabel, danger, confirm, close, children } = props;
  const [isBusy, setBusy] = useState(false);
  const onClick = async () => {
    if (isBusy) return;
    setBusy(true);
    try {
      if ((await confirm()) !== false) close();
    } finally {
      setBusy(false);
    }
  };
  return (
    <Dialog title={title} close={close}>
      <div class="stack">{children}</div>
      <div class="actions">
        <Button onClick={close}>{t("cancel")}</Button>
        <Button class={danger ? "primary danger" : "primary"} onClick={onClick}>
          {confirmLabel}
        </Button>
      </div>
    </Dialog>
  );
}
