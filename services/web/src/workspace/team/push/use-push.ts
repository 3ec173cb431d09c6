// The small part of Web Push that every page needs. The rest loads only on devices that use it.

import { useEffect, useState } from "preact/hooks";
import { readStoredText, writeStoredText } from "../../../ui/browser-storage";
import { navigate, notificationHref } from "../../navigation/router";
import { spreadOverTeamMs } from "../../store/colleagues";
import type { StaffStore } from "../../store/staff-store";
import { closeWorkerNotifications } from "../notifications/service-worker";

/** A person's wish for this device. It outlasts the sign-in, which the subscription does not. */
export type PushChoice = "" | "push" | "onCall";

const getChoiceKey = (store: StaffStore) => `frontdesk:workspace:push:${store.me.id}`;

export function readPushChoice(store: StaffStore): PushChoice {
  const stored = readStoredText("localStorage", getChoiceKey(store));
  return stored === "push" || stored === "onCall" ? stored : "";
}

export function savePushChoice(store: StaffStore, choice: PushChoice): void {
  writeStoredText("localStorage", getChoiceKey(store), choice);
  store.notifyChange();
}

export function usePush(store: StaffStore): void {
  const openId = document.hidden ? undefined : store.chats.selected?.id;
  useEffect(() => void (openId && closeWorkerNotifications(openId)), [openId]);
  // It rises when a push service drops a device, which may be this one.
  const [revision, setRevision] = useState(0);
  useEffect(() => {
    const follow = (next = 0) => setRevision((known) => Math.max(known, next));
    return store.onFrame(
      ({ inbox }) =>
        inbox && setTimeout(follow, spreadOverTeamMs(store), inbox.featureRevisions?.push),
    );
  }, []);
  useEffect(() => {
    if (!store.welcome || !readPushChoice(store)) return;
    // The next connection tries again.
    import("./device-push").then(({ restorePush }) => restorePush(store)).catch(() => {});
  }, [store.welcome, store.agentState.status === "AGENT_STATUS_OFFLINE", revision]);
  useEffect(() => {
    const open = ({ data }: MessageEvent) => navigate(notificationHref(data.tag));
    navigator.serviceWorker?.addEventListener("message", open, { signal: store.ended });
    store.beforeSignOut.add(closeWorkerNotifications);
    store.beforeSignOut.add(
      async () => readPushChoice(store) && (await import("./device-push")).stopPush(store),
    );
  }, []);
}
