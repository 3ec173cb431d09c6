// Tells an agent that the server has set them to Away after missed offers.

import { Button } from "../../ui/buttons";
import type { StaffStore } from "../store/staff-store";
import { t } from "../texts";

export function MissedOffersNotice({ store }: { store: StaffStore }) {
  if (!store.wasSetToAway) return null;
  return (
    <div class="missed-offers-notice" role="alert">
      <p>{t("wasSetToAway")}</p>
      <Button class="link-button" onClick={() => void store.setStatus("AGENT_STATUS_ONLINE", "")}>
        {t("goOnline")}
      </Button>
      <Button class="link-button" onClick={() => void store.setStatus("AGENT_STATUS_AWAY", "")}>
        {t("stayAway")}
      </Button>
    </div>
  );
}
