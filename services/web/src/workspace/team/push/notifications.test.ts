// Tests the notifications of the page and of the service worker, against a browser that alerts only
// for a tag that it does not show yet.

import { beforeEach, expect, test, vi } from "vitest";
import workerSource from "../../public/service-worker.js?raw";
import { showDesktopNotification } from "../notifications/desktop-notification";

const shown = new Map<string, FakeNotification>();
let alerts: string[];

class FakeNotification {
  tag = "";
  constructor(title: string, options: NotificationOptions) {
    Object.assign(this, options);
    if (!shown.has(this.tag)) alerts.push(title);
    shown.set(this.tag, this);
  }
  close = () => shown.delete(this.tag);
}

const registration = {
  scope: "https://desk.test/",
  getNotifications: async () => [...shown.values()],
  showNotification: (title: string, options: NotificationOptions) =>
    new FakeNotification(title, options),
};

function runWorker(type: string, event: object, clients?: object) {
  return new Promise((waitUntil) => {
    const addEventListener = (wanted: string, listener: (event: object) => void) =>
      wanted === type && listener({ ...event, waitUntil });
    const caches = {
      match: async () => Response.json({ message: "{name}", visitor: "Visitor {code}" }),
    };
    new Function("self", workerSource)({ addEventListener, registration, caches, clients });
  });
}

beforeEach(() => {
  alerts = [];
  shown.clear();
  vi.stubGlobal("Notification", FakeNotification);
  vi.stubGlobal("navigator", {});
});

test("each message alerts once, whether the page, a push or both report it", async () => {
  for (const body of ["1", "2", "3"])
    await showDesktopNotification({ title: "Page", body, tag: "c" });
  const push = { occasion: "message", conversationId: "c", visitorId: "ab8449" };
  for (const text of ["3", "4", "4"])
    await runWorker("push", { data: Response.json({ ...push, text }) });
  expect(alerts).toEqual(["Page", "Page", "Page", "Visitor 8449", "Visitor 8449"]);
});

test.each(["", "null", '{"occasion":"new"}'])("the push %j still shows something", async (text) => {
  await runWorker("push", { data: new Response(text) });
  expect(alerts).toEqual(["Frontdesk"]);
});

test("a click opens the conversation, in the open workspace if there is one", async () => {
  const page = { url: "https://desk.test/demo/", postMessage: vi.fn(), focus() {} };
  const clients = { matchAll: async () => [page], openWindow: vi.fn() };
  const click = { notification: new FakeNotification("Ada", { tag: "c" }) };
  await runWorker("notificationclick", click, clients);
  page.url = "https://desk.test/#/live";
  await runWorker("notificationclick", click, clients);
  expect(clients.openWindow.mock.calls).toEqual([["https://desk.test/#/inbox/all/c"]]);
  expect(page.postMessage.mock.calls).toEqual([[{ tag: "c" }]]);
});
