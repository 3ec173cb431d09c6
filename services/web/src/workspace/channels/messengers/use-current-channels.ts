// Keeps the site's channels current, so that the composer can warn of a broken one.

import { useEffect, useRef } from "preact/hooks";
import { useCurrentTime } from "../../../ui/observable-store";
import { useRoute } from "../../navigation/router";
import { useWorkspace } from "../../store/use-workspace";
import { findChannel, reloadChannels, siteChannels } from "./site-channels";

const CHECK_INTERVAL_MS = 30_000;
/** While the page shows only their names and icons. */
const MAX_UNWATCHED_AGE_MS = 600_000;

export function useCurrentChannels(): void {
  const store = useWorkspace();
  const isLive = useRoute().feature === "live";
  const checkedAt = useCurrentTime(CHECK_INTERVAL_MS, siteChannels?.length !== 0);
  const showsState =
    !document.hidden && (isLive || Boolean(findChannel(store.chats.selected?.channel)));
  const loadedAt = useRef(0);
  const reloadIfOlder = (ageMs: number) => {
    if (!store.isConnected || Math.abs(Date.now() - loadedAt.current) < ageMs) return;
    loadedAt.current = Date.now();
    void reloadChannels(store);
  };

  useEffect(() => reloadIfOlder(0), [store.welcome, isLive]);
  useEffect(() => {
    reloadIfOlder(showsState || !siteChannels ? CHECK_INTERVAL_MS / 2 : MAX_UNWATCHED_AGE_MS);
  }, [checkedAt, showsState]);
}
