// Shows a notification of the operating system. Android allows that only through a service worker.

export interface DesktopNotification {
  title: string;
  body: string;
  /** A notification replaces an earlier one with the same tag. */
  tag: string;
  onClick?(): void;
}

/** Resolves with a function that closes the notification. Never rejects. */
export async function showDesktopNotification(wanted: DesktopNotification): Promise<() => void> {
  const { title, body, tag, onClick } = wanted;
  try {
    const notification = new Notification(title, { body, tag });
    notification.onclick = () => {
      window.focus();
      notification.close();
      onClick?.();
    };
    return () => notification.close();
  } catch {
    // Without a service worker, the sound and the page's title remain.
    return showThroughWorker(wanted).catch(() => () => {});
  }
}

async function showThroughWorker({ title, body, tag }: DesktopNotification): Promise<() => void> {
  const script = new URL("./notification-worker.js", import.meta.url);
  const registration = await navigator.serviceWorker.register(script);
  // `serviceWorker.ready` never resolves here, because the page is outside the worker's scope.
  while (!registration.active) {
    const worker = registration.installing ?? registration.waiting;
    if (!worker) throw new Error("the notification worker could not be installed");
    await new Promise((resolve) => worker.addEventListener("statechange", resolve, { once: true }));
  }
  await registration.showNotification(title, { body, tag, data: location.href });
  const shown = await registration.getNotifications({ tag });
  return () => {
    for (const notification of shown) notification.close();
  };
}
