// The page's side of `public/service-worker.js`. The worker is installed only when it is needed.

export async function installServiceWorker(): Promise<ServiceWorkerRegistration> {
  await navigator.serviceWorker.register("service-worker.js");
  return navigator.serviceWorker.ready;
}

/** Browsers offer no workers without HTTPS, and some reject them in private windows. */
export async function findServiceWorker(): Promise<ServiceWorkerRegistration | undefined> {
  return navigator.serviceWorker?.getRegistration().catch(() => undefined);
}

/** Closes the notification of one conversation, or else all. */
export async function closeWorkerNotifications(conversationId = ""): Promise<void> {
  const listing = (await findServiceWorker())?.getNotifications?.({ tag: conversationId });
  for (const notification of (await listing?.catch(() => [])) ?? []) notification.close();
}
