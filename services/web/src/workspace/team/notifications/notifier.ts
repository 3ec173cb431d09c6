// Alerts the agent with a soft sound and a desktop notification. Only one tab gives each alert.

import { decodeBool } from "@frontdesk/client/decode";
import { readStoredJson, writeStoredJson } from "../../../ui/browser-storage";
import { playTones } from "../../../ui/tones";
import { type DesktopNotification, showDesktopNotification } from "./desktop-notification";

const NOTIFICATIONS_ENABLED_KEY = "frontdesk:workspace:notifications-enabled";
/** Shorter than the pause between two rings, and longer than the delay between two tabs. */
const ALERT_LOCK_MS = 2_500;
/** The tab in use may alert first, because it knows what the agent has seen. */
const BACKGROUND_DELAY_MS = 150;
const RING_TONES = [660, 880];

export class Notifier {
  readonly #onChange: () => void;
  #audioContext: AudioContext | undefined;

  constructor(onChange: () => void, signal: AbortSignal) {
    this.#onChange = onChange;
    signal.addEventListener("abort", () => void this.#audioContext?.close());
    // Browsers allow sound only after the person has used the page. Not every key counts.
    const startAudio = () => {
      if (navigator.userActivation?.hasBeenActive === false) return;
      if (this.#audioContext?.state === "suspended") void this.#audioContext.resume();
      if (this.#audioContext) return;
      this.#audioContext = new AudioContext();
      // The hint stays until its own click has been handled.
      setTimeout(onChange);
    };
    document.addEventListener("click", startAudio, { capture: true, signal });
    document.addEventListener("keydown", startAudio, { capture: true, signal });
    // The sign-in form was used on the same page.
    if (globalThis.navigator?.userActivation?.hasBeenActive) startAudio();
  }

  /** Whether the agent wants sounds and notifications. Another tab may change it. */
  get enabled(): boolean {
    return readStoredJson("localStorage", NOTIFICATIONS_ENABLED_KEY, decodeBool) ?? true;
  }

  /** The agent wants sounds, but the browser plays none until the page is clicked. */
  get isMutedByBrowser(): boolean {
    return this.enabled && !this.#audioContext;
  }

  toggleEnabled(): void {
    writeStoredJson("localStorage", NOTIFICATIONS_ENABLED_KEY, !this.enabled);
    this.#onChange();
    this.requestNotificationPermission();
  }

  /** Asks for permission to show notifications, but only once. Must be called from a click. */
  requestNotificationPermission(): void {
    if (!this.enabled || !("Notification" in window)) return;
    if (Notification.permission === "default") void Notification.requestPermission();
  }

  ring(): void {
    void this.#playSound("ring", RING_TONES);
  }

  /** Rings, and shows a notification when the page is not in use. Returns a function that closes it. */
  notifyAboutRequest(notification: DesktopNotification): () => void {
    this.ring();
    const shown = this.#showNotification(`${notification.tag}/${notification.title}`, notification);
    return () => void shown.then((close) => close?.());
  }

  /** Plays one low note, and shows a notification. A seen message only keeps other tabs quiet. */
  notifyAboutMessage(seq: number, isSeen: boolean, notification: DesktopNotification): void {
    const alert = `${notification.tag}/${seq}`;
    void this.#playSound(alert, isSeen ? [] : [520]);
    void this.#showNotification(alert, notification);
  }

  async #playSound(alert: string, tones: number[]): Promise<void> {
    // A tab that may play no sound leaves it to the others.
    if (!this.enabled || this.#audioContext?.state !== "running") return;
    if (await claimAlert(`sound:${alert}`)) playTones(this.#audioContext, tones);
  }

  async #showNotification(alert: string, notification: DesktopNotification) {
    if (!this.enabled || globalThis.Notification?.permission !== "granted") return undefined;
    const isNeeded = (await claimAlert(`notification:${alert}`)) && !isPageInUse();
    return isNeeded ? showDesktopNotification(notification) : undefined;
  }
}

const isPageInUse = () => document.visibilityState === "visible" && document.hasFocus();
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Whether this tab is the first to give the alert. Without HTTPS there are no locks. */
async function claimAlert(alert: string): Promise<boolean> {
  if (!navigator.locks) return true;
  if (!isPageInUse()) await sleep(BACKGROUND_DELAY_MS);
  return new Promise((resolve) => {
    const hold = (lock: Lock | null) => {
      resolve(lock !== null);
      return sleep(ALERT_LOCK_MS);
    };
    navigator.locks.request(alert, { ifAvailable: true }, hold).catch(() => resolve(true));
  });
}
