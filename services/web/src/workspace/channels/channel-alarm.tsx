// Keeps the site's channels current, and tells supervisors on every page if one is broken.

import { useEffect } from "preact/hooks";
import { useCurrentTime } from "../../ui/observable-store";
import { Notice } from "../kit";
import { routeHref, useRoute } from "../navigation/router";
import { useWorkspace } from "../store/use-workspace";
import { channelTitle, reloadChannels, siteChannels } from "./site-channels";
import { t } from "./texts";

const CHECK_INTERVAL_MS = 30_000;

export function ChannelAlarm() {
  const [store, { feature, path }] = [useWorkspace(), useRoute()];
  const checkedAt = useCurrentTime(CHECK_INTERVAL_MS, siteChannels?.length !== 0);
  useEffect(() => {
    if (store.isConnected) void reloadChannels(store);
  }, [store.welcome, checkedAt, feature === "live"]);
  const broken = siteChannels?.filter(({ error }) => error) ?? [];
  if (!broken[0] || !store.isSupervisor || path[0] === "channels") return null;
  const names = broken.map(({ name }) => channelTitle(name)).join(", ");
  const href = routeHref(["settings", "channels", broken[0].name ?? ""]);
  return (
    <Notice tone="bad" action={store.isAdministrator && <a href={href}>{t("repair")}</a>}>
      {t("broken", { count: broken.length, names })}
    </Notice>
  );
}
