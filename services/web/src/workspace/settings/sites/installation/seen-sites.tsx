// The live test of the script tag: the websites that have loaded the widget.

import "./sites.css";
import type { SeenOrigin } from "@frontdesk/client/api";
import { CheckIcon, CircleAlertIcon } from "lucide-preact";
import { useQuery } from "../../../store/use-workspace";
import { Button } from "../../kit";
import { useDocument, useSettings } from "../../settings-store";
import { t } from "./texts";

const SETUP_POLL_MS = 3_000;

/** Follows the facts about the setup that the document does not contain. */
export function useSetupStatus() {
  const { version } = useDocument();
  return useQuery("GetSetupStatus", {}, { deps: [version], intervalMs: SETUP_POLL_MS });
}

export function SeenSites({ origins = [] }: { origins: SeenOrigin[] | undefined }) {
  return (
    <div class="seen-sites" aria-live="polite">
      {origins.length === 0 && (
        <div class="seen-site cluster">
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
  const settings = useSettings();
  // This saves the one address, and leaves the rest of the draft unsaved.
  const allow = async () => {
    await settings.document.refresh();
    const { saved, version } = settings.document;
    const origins = [...new Set([...(saved.origins ?? []), origin])];
    const [problem] = await settings.document.replaceSaved({ ...saved, origins }, version);
    settings.staff.showToast(problem ?? t("nowAllowed", { origin }));
  };
  return (
    <div class="seen-site cluster" data-state={isAllowed ? "allowed" : "rejected"}>
      {isAllowed ? <CheckIcon /> : <CircleAlertIcon />}
      <span class="row-text">
        <strong>{isAllowed ? t("weSeeYourSite", { origin }) : t("isThisYours", { origin })}</strong>
        <span class="muted">{isAllowed ? t("chatWorksThere") : t("notAllowedYet")}</span>
      </span>
      {!isAllowed && (
        <Button class="primary" onClick={() => settings.attempt(allow)}>
          {t("allowSite")}
        </Button>
      )}
    </div>
  );
}
