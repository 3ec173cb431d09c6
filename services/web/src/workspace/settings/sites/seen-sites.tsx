// The live test of the script tag: the web sites that have loaded the widget.

import "./sites.css";
import type { SeenOrigin } from "@frontdesk/client/api";
import { useEffect } from "preact/hooks";
import { Button } from "../../../ui/buttons";
import { AlertIcon, CheckIcon } from "../../../ui/icons";
import { useAdmin } from "../admin-store";
import { useAdminCall } from "../use-admin-call";
import { t } from "./texts";

const SETUP_POLL_MS = 3_000;

/** Follows the facts about the setup that the document does not contain. */
export function useSetupStatus() {
  const { version } = useAdmin().document;
  const status = useAdminCall("GetSetupStatus", {}, [version]);
  useEffect(() => {
    // The next call waits for this answer, or a slow server would never be heard.
    const timer = setTimeout(status.reload, SETUP_POLL_MS);
    return () => clearTimeout(timer);
  }, [status.data, status.error]);
  return status;
}

export function SeenSites({ origins = [] }: { origins: SeenOrigin[] | undefined }) {
  return (
    <div class="seen-sites" aria-live="polite">
      {origins.length === 0 && (
        <div class="seen-site">
          <span class="seen-site-pulse" />
          <span class="row-text">
            <strong>{t("waitingForSite")}</strong>
            <span class="muted">{t("waitingForSiteHelp")}</span>
          </span>
        </div>
      )}
      {origins.map(({ origin = "", allowed = false }) => (
        <SeenSite key={origin} origin={origin} isAllowed={allowed} />
      ))}
    </div>
  );
}

function SeenSite({ origin, isAllowed }: { origin: string; isAllowed: boolean }) {
  const admin = useAdmin();
  // This saves the one address, and leaves the rest of the draft unsaved.
  const allow = async () => {
    await admin.document.refresh();
    const { saved, version } = admin.document;
    const origins = [...new Set([...(saved.origins ?? []), origin])];
    const [problem] = await admin.document.replaceSaved({ ...saved, origins }, version);
    admin.showToast(problem ?? t("nowAllowed", { origin }));
  };
  return (
    <div class="seen-site" data-state={isAllowed ? "allowed" : "refused"}>
      {isAllowed ? <CheckIcon /> : <AlertIcon />}
      <span class="row-text">
        <strong>{isAllowed ? t("weSeeYourSite", { origin }) : t("isThisYours", { origin })}</strong>
        <span class="muted">{isAllowed ? t("chatWorksThere") : t("notAllowedYet")}</span>
      </span>
      {!isAllowed && (
        <Button class="primary" onClick={() => admin.attempt(allow)}>
          {t("allowSite")}
        </Button>
      )}
    </div>
  );
}
