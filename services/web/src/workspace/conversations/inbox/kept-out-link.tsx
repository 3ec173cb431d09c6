// Opens the filtered emails from the inbox, because agents cannot open the settings.

import { MailXIcon } from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { Dialog } from "../../kit";
import { lazyComponent } from "../../navigation/lazy";
import { useRoute } from "../../navigation/router";
import { t } from "./texts";

const KeptOutList = lazyComponent(() => import("../../channels/kept-out/kept-out-list"));

export function KeptOutLink() {
  const [isOpen, setOpen] = useState(false);
  const address = useRoute().path.join("/");
  useEffect(() => setOpen(false), [address]);
  return (
    <>
      <button type="button" class="nav-item" aria-haspopup="dialog" onClick={() => setOpen(true)}>
        <MailXIcon />
        <span class="grow truncated">{t("keptOut")}</span>
      </button>
      {isOpen && (
        <Dialog title={t("keptOut")} close={() => setOpen(false)}>
          <KeptOutList />
        </Dialog>
      )}
    </>
  );
}
