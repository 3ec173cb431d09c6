// Shows a new key or secret, which the server never shows again.

import { Button, CopyField, Dialog } from "../../kit";
import { t } from "./texts";

export function SecretDialog(props: { label: string; secret: string; close(): void }) {
  const { label, secret, close } = props;
  return (
    <Dialog title={t("copyNow")} close={close}>
      <CopyField label={label} value={secret} help={t("shownOnce")} multiline />
      <div class="actions">
        <Button class="primary" onClick={close}>
          {t("done")}
        </Button>
      </div>
    </Dialog>
  );
}
