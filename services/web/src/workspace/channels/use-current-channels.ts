// Keeps the site's channels current, so that the composer can warn of a broken one.

import { useEffect } from "preact/hooks";
import { useCurrentTime } from "../../ui/observable-store";
import { useRoute } from "../navigation/router";
import { useWorkspace } from "../store/use-workspace";
import { reloadChannels, siteChannels } from "./site-channels";

const CHECK_INTERVAL_MS = 30_000;

export function useCurrentChannels(): void {
  const store = useWorkspace();
  const isLive = useRoute().feature === "live";
  const checkedAt = useCurrentTime(CHECK_INTERVAL_MS, siteChannels?.length !== 0);
  useEffect(() => {
    if (store.isConnected) void reloadChannels(store);
  }, [store.welcome, checkedAt, isLive]);
}
