// Asks for the one click that a browser needs before it plays sounds.

import { BellIcon } from "../../ui/icons";
import type { StaffStore } from "../store/staff-store";
import { t } from "../texts";

export function SoundHint({ store }: { store: StaffStore }) {
  if (!store.notifier.isMutedByBrowser) return null;
  return (
    <button type="button" class="sound-hint" onClick={() => store.notifier.ring()}>
      <BellIcon /> {t("soundsAreOff")}
    </button>
  );
}
