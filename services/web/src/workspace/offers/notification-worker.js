// A service worker that only shows notifications, for browsers without `new Notification`. A click
// brings the page to the front.

self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  const focusPage = async () => {
    const pages = await self.clients.matchAll({ type: "window", includeUncontrolled: true });
    await pages.find((page) => page.url === event.notification.data)?.focus();
  };
  event.waitUntil(focusPage());
});
