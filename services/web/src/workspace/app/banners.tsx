// The line above every page: a lost connection, a new version, a status that gets no chats, or a
// problem of the site. The most urgent one comes first, and the styles hide the others.

import { XIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useStore } from "../../ui/observable-store";
import { useCurrentChannels } from "../channels/messengers/use-current-channels";
import { Button, IconButton, Notice } from "../kit";
import { pageVersion } from "../navigation/page-version";
import { routeHref, useRoute } from "../navigation/router";
import { useQuery, useWorkspace } from "../store/use-workspace";
import { t as common } from "../texts";
import { t } from "./texts";

const HEALTH_INTERVAL_MS = 60_000;

export function Banners() {
  const { client, connectionWarning, welcome } = useWorkspace();
  useCurrentChannels();
  const isRejected = client.state.stopReason === "protocol";
  const retry = (
    <Button class="secondary small" onClick={client.ensureConnected}>
      {t("connectNow")}
    </Button>
  );
  return (
    <div class="banners">
      {connectionWarning.visible && !isRejected && (
        <Notice tone="warning" action={retry}>
          {t("reconnecting")}
        </Notice>
      )}
      <ReloadBanner isRejected={isRejected} />
      {welcome && !connectionWarning.visible && <StatusBanner />}
      <HealthBanner />
    </div>
  );
}

export function ReloadBanner({ isRejected = false }) {
  const reason = useStore(pageVersion).reloadReason ?? (isRejected && "rejected");
  if (!reason) return null;
  const reload = (
    <Button class="secondary small" onClick={() => location.reload()}>
      {t("reload")}
    </Button>
  );
  return (
    <Notice tone={reason === "newVersion" ? "info" : "bad"} action={reload}>
      {t(`reload.${reason}`)}
    </Notice>
  );
}

function HealthBanner() {
  const { isSupervisor } = useWorkspace();
  const { feature, path } = useRoute();
  const isWatched = isSupervisor && !(feature === "settings" && path[0] === "health");
  // Settings may break or repair a connection.
  const options = { deps: [feature === "settings"], intervalMs: HEALTH_INTERVAL_MS };
  const entries = useQuery("GetHealth", isWatched ? {} : undefined, options).data?.entries;
  if (!entries?.some(({ state }) => state === "broken")) return null;
  return (
    <Notice tone="bad" action={<a href={routeHref(["settings", "health"])}>{t("showHealth")}</a>}>
      {t("healthProblem")}
    </Notice>
  );
}

function StatusBanner() {
  const store = useWorkspace();
  const { status = "AGENT_STATUS_OFFLINE" } = store.agentState;
  const { wasSetToAway } = store.ownStatus;
  const count = status === "AGENT_STATUS_ONLINE" ? 0 : store.waiting.count;
  const isInInbox = useRoute().feature === "inbox";
  const [dismissed, setDismissed] = useState<string>();
  const needsHint = count > 0 || (isInInbox && status !== "AGENT_STATUS_ONLINE");
  const situation = `${status} ${count > 0}`;
  if (!store.mayEdit) return null;
  if (!wasSetToAway && (!needsHint || dismissed === situation)) return null;
  const hint = count > 0 ? t("peopleWaiting", { count }) : t("notOnline");
  const actions = (
    <>
      <Button class="secondary small" onClick={() => store.setStatus("AGENT_STATUS_ONLINE")}>
        {common("goOnline")}
      </Button>
      <IconButton
        class="icon-button small"
        label={wasSetToAway ? common("stayAway") : t("dismiss")}
        Icon={XIcon}
        onClick={() => (wasSetToAway ? store.setStatus(status) : setDismissed(situation))}
      />
    </>
  );
  return (
    <Notice tone={wasSetToAway || count > 0 ? "warning" : "neutral"} action={actions}>
      {wasSetToAway ? common("wasSetToAway") : hint}
    </Notice>
  );
}
