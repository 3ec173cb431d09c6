// Shows a notification of the operating system. Each one alerts, although it replaces the earlier
// one of its conversation. A click opens that conversation.

import { navigate, notificationHref } from "../../navigation/router";
import {
  closeWorkerNotifications,
  findServiceWorker,
  installServiceWorker,
} from "./service-worker";

export interface DesktopNotification {
  title: string;
  body: string;
  /** The conversation's id, or a room's address. */
  tag: string;
}

// Only Chromium knows `renotify`. Other browsers alert again if the earlier one is gone.
const OPTIONS = {
  renotify: true,
  icon: "icons/192.png",
  badge: "icons/badge.png",
  data: { isFromPage: true },
};
const shownByTag = new Map<string, Notification>();

/** Resolves with a function that closes the notification. Never rejects. */
export async function showDesktopNotification(wanted: DesktopNotification): Promise<() => void> {
  try {
    // A worker must see the notification, or a push about the same event would alert again.
    if (!(await findServiceWorker())) return showFromPage(wanted);
  } catch {
    // Android allows notifications only through a worker.
  }
  // After a failure, the sound and the page's title remain.
  await showThroughWorker(wanted).catch(() => {});
  return () => void closeWorkerNotifications(wanted.tag);
}

function showFromPage({ title, body, tag }: DesktopNotification): () => void {
  shownByTag.get(tag)?.close();
  const notification = new Notification(title, { ...OPTIONS, body, tag });
  shownByTag.set(tag, notification);
  notification.onclose = () => shownByTag.get(tag) === notification && shownByTag.delete(tag);
  notification.onclick = () => {
    window.focus();
    notification.close();
    navigate(notificationHref(tag));
  };
  return () => notification.close();
}

async function showThroughWorker({ title, body, tag }: DesktopNotification): Promise<void> {
  const worker = await installServiceWorker();
  await closeWorkerNotifications(tag);
  await worker.showNotification(title, { ...OPTIONS, body, tag });
}
