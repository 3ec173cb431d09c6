// Shows pushes, and opens a notification's conversation. It answers no requests, so it cannot keep
// an old version of the workspace alive.

self.addEventListener("install", () => self.skipWaiting());
self.addEventListener("push", (event) => event.waitUntil(showPush(event.data)));
self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(openNotifiedPage(event.notification.tag));
});

/** Shows something even for a push that it cannot read, or iOS would end the subscription. */
async function showPush(data) {
  const push = await readJson(data);
  const texts = await readJson(self.caches.match("push-texts"));
  const name = push.name || texts.visitor?.replace("{code}", push.visitorId?.slice(-4));
  const title = texts[push.occasion]?.replace("{name}", () => name) ?? (push.name || "Frontdesk");
  const body =
    push.text || { waiting: texts.nobodyOnline, message: texts.sentFile }[push.occasion] || "";
  const tag = push.conversationId ?? push.href ?? "";
  const [shown] = tag ? await self.registration.getNotifications({ tag }).catch(() => []) : [];
  const hasPageAlerted = shown?.data?.isFromPage && shown.body.startsWith(body);
  // Only Chromium knows `renotify`. Other browsers alert again if the earlier one is gone.
  if (!hasPageAlerted) shown?.close();
  const renotify = tag !== "" && !hasPageAlerted;
  const pictures = { icon: "icons/192.png", badge: "icons/badge.png" };
  await self.registration.showNotification(title, { body, tag, renotify, ...pictures });
  if (push.occasion === "test") new BroadcastChannel("frontdesk:test-push").postMessage("");
}

async function readJson(source) {
  try {
    return (await (await source).json()) ?? {};
  } catch {
    return {};
  }
}

async function openNotifiedPage(tag) {
  const { scope } = self.registration;
  const pages = await self.clients.matchAll({ type: "window", includeUncontrolled: true });
  const workspace = pages.find((page) => page.url.split(/[?#]/)[0] === scope);
  const href = tag.startsWith("#") ? tag : `#/inbox/all/${tag}`;
  if (!workspace) return self.clients.openWindow(scope + href);
  // A navigation from here could reload the page, and lose unsaved settings.
  workspace.postMessage({ tag });
  return workspace.focus();
}
