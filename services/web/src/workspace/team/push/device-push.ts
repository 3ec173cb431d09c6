// Subscribes this browser to Web Push. It never sets On call without a working subscription, because
// customers would then wait for an agent who hears nothing.

import { HttpError } from "@frontdesk/client/api";
import { requestErrorText } from "../../problems/request-error-texts";
import { ALERT_TITLES } from "../../store/incoming/alert-list";
import type { StaffStore } from "../../store/staff-store";
import { t as common } from "../../texts";
import { findServiceWorker, installServiceWorker } from "../notifications/service-worker";
import { t } from "./texts";
import { type PushChoice, readPushChoice, savePushChoice } from "./use-push";

/** Chromium never answers if it cannot reach its push service. */
const SUBSCRIBE_TIMEOUT_MS = 20_000;
const TEST_TIMEOUT_MS = 15_000;

/** Says why this browser cannot get pushes. */
export function findPushObstacle(): string | undefined {
  if (!isSecureContext) return t("needsHttps");
  if (!("PushManager" in window && "Notification" in window && navigator.serviceWorker))
    return t(
      "standalone" in navigator && !navigator.standalone ? "needsHomeScreen" : "unsupported",
    );
  return Notification.permission === "denied" ? t("blocked") : undefined;
}

/** Must be called from a click, because the browser may ask for permission. */
export async function choosePush(store: StaffStore, choice: PushChoice): Promise<void> {
  try {
    if (choice) {
      const permission = await Notification.requestPermission();
      // The menu explains a rejection, but not a question that the browser has hidden or closed.
      if (permission === "default") store.showToast(t("blocked"));
      if (permission !== "granted") return;
      await subscribeDevice(store);
      if (choice === "onCall") await setOnCall(store, true);
    } else {
      await store.call("DeleteOwnPushSubscription", {});
      await stopPush(store);
    }
    savePushChoice(store, choice);
  } catch (error) {
    store.showToast(error instanceof DOMException ? t("unreachable") : requestErrorText(error));
  }
}

/** Works on any device of the agent. */
export async function endOnCall(store: StaffStore): Promise<void> {
  if (readPushChoice(store)) savePushChoice(store, "push");
  await store.attempt(() => setOnCall(store, false));
}

/** The sign-in, the site's key or the browser's subscription may have changed meanwhile. */
export async function restorePush(store: StaffStore): Promise<void> {
  if (findPushObstacle() || Notification.permission !== "granted") {
    store.showToast(t("blocked"));
    return choosePush(store, "");
  }
  try {
    await subscribeDevice(store);
  } catch (error) {
    // The server keeps the earlier subscription, and the next connection tries again.
    if (error instanceof HttpError) return;
    store.showToast(t("unreachable"));
    if (error instanceof DOMException && readPushChoice(store) === "onCall")
      await setOnCall(store, false);
    return;
  }
  const { onCall, status } = store.agentState;
  if (readPushChoice(store) === "onCall" && !onCall && status !== "AGENT_STATUS_OFFLINE")
    await setOnCall(store, true);
}

/** The browser unsubscribes too, because the server may be out of reach. */
export async function stopPush(store: StaffStore): Promise<void> {
  const subscription = await (await findServiceWorker())?.pushManager?.getSubscription();
  await Promise.all([
    subscription?.unsubscribe(),
    readPushChoice(store) === "onCall" && setOnCall(store, false),
  ]);
}

/** Waits until the worker has got the push, and says what has happened. */
export async function testPush(store: StaffStore): Promise<void> {
  const channel = new BroadcastChannel("frontdesk:test-push");
  const arrival = new Promise<boolean>((resolve) => {
    channel.onmessage = () => resolve(true);
    setTimeout(() => resolve(false), TEST_TIMEOUT_MS);
  });
  await store.attempt(async () => {
    const { error: reason = "" } = await store.call("SendTestPush", {});
    store.showToast(!reason && (await arrival) ? t("testArrived") : t("testFailed", { reason }));
  });
  channel.close();
}

async function setOnCall(store: StaffStore, onCall: boolean): Promise<void> {
  store.ownStatus.applyAgentState(await store.call("SetOnCall", { onCall }));
  store.notifyChange();
}

/** Takes turns with other calls and tabs, so that none ends the subscription of another. */
async function subscribeDevice(store: StaffStore): Promise<void> {
  await navigator.locks.request("frontdesk:push-subscription", async () => {
    if (await registerSubscription(store)) return;
    store.showToast(t("lost"), { label: t("test"), run: () => testPush(store) });
    if (!(await registerSubscription(store))) throw new DOMException("the endpoint is gone");
  });
}

/** False if the push service has ended the subscription. The browser then forgets it too. */
async function registerSubscription(store: StaffStore): Promise<boolean> {
  const { publicKey = "" } = await store.call("EnsurePushKey", {});
  const deadline = AbortSignal.timeout(SUBSCRIBE_TIMEOUT_MS);
  const subscription = await new Promise<PushSubscription>((resolve, reject) => {
    deadline.onabort = () => reject(deadline.reason);
    subscribeBrowser(publicKey).then(resolve, reject);
  });
  await storeWorkerTexts(store);
  const { endpoint, keys } = subscription.toJSON();
  const { gone } = await store.call("SetOwnPushSubscription", {
    endpoint,
    publicKey: keys?.p256dh,
    authSecret: keys?.auth,
  });
  if (gone) await subscription.unsubscribe();
  return !gone;
}

async function subscribeBrowser(applicationServerKey: string): Promise<PushSubscription> {
  const { pushManager } = await installServiceWorker();
  const subscribe = () => pushManager.subscribe({ userVisibleOnly: true, applicationServerKey });
  return subscribe().catch(async (error: Error) => {
    // This error means that the browser is subscribed with another key.
    if (error.name !== "InvalidStateError") throw error;
    await (await pushManager.getSubscription())?.unsubscribe();
    return subscribe();
  });
}

/** The worker fills in the placeholders, while no page is open. */
async function storeWorkerTexts({ features }: StaffStore): Promise<void> {
  const texts = {
    ...ALERT_TITLES,
    test: t("testArrived"),
    offer: common("isWaiting"),
    waiting: common("isWaiting"),
    message: "{name}",
    mention: common("mentionsYou"),
    nobodyOnline: t("nobodyOnline"),
    sentFile: common("sentFile"),
    visitor: common("numberedVisitor"),
  };
  for (const { pushTexts } of features) Object.assign(texts, pushTexts);
  await (await caches.open("frontdesk")).put("push-texts", new Response(JSON.stringify(texts)));
}
