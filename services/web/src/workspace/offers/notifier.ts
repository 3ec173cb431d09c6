// Alerts the agent with a soft sound and a desktop notification.

import { decodeBool } from "@frontdesk/client/decode";
import { readStoredJson, writeStoredJson } from "../../ui/browser-storage";
import { playTones } from "../../ui/tones";
import { type DesktopNotification, showDesktopNotification } from "./desktop-notification";

const NOTIFICATIONS_ENABLED_KEY = "frontdesk:console:notifications-enabled";

export class Notifier {
  #audioContext: AudioContext | undefined;
  /** Whether the agent wants sounds and notifications. */
  enabled = readStoredJson("localStorage", NOTIFICATIONS_ENABLED_KEY, decodeBool) ?? true;

  /** `onChange` is called when the browser starts to allow sound. */
  constructor(onChange: () => void = () => {}) {
    // Browsers allow sound only after the person has used the page. Not every key counts.
    const startAudio = () => {
      if (navigator.userActivation?.hasBeenActive === false) return;
      if (this.#audioContext?.state === "suspended") void this.#audioContext.resume();
      if (this.#audioContext) return;
      this.#audioContext = new AudioContext();
      // The hint stays until its own click has been handled.
      setTimeout(onChange);
    };
    document.addEventListener("click", startAudio, { capture: true });
    document.addEventListener("keydown", startAudio, { capture: true });
    // The sign-in form was used on the same page.
    if (globalThis.navigator?.userActivation?.hasBeenActive) startAudio();
  }

  /** The agent wants sounds, but the browser plays none until the page is clicked. */
  get isMutedByBrowser(): boolean {
    return this.enabled && !this.#audioContext;
  }

  toggleEnabled(): void {
    this.enabled = !this.enabled;
    writeStoredJson("localStorage", NOTIFICATIONS_ENABLED_KEY, this.enabled);
    this.requestNotificationPermission();
  }

  /** Asks for permission to show notifications, but only once. Must be called from a click. */
  requestNotificationPermission(): void {
    if (!this.enabled || !("Notification" in window)) return;
    if (Notification.permission === "default") void Notification.requestPermission();
  }

  /** Plays two rising notes. */
  ring(): void {
    if (this.enabled) playTones(this.#audioContext, [660, 880]);
  }

  /** Rings, and shows a notification when the page is not visible. Returns a function that closes it. */
  notifyAboutRequest(notification: DesktopNotification): () => void {
    this.ring();
    const shown = this.#showNotification(notification);
    return () => void shown?.then((close) => close());
  }

  /** Plays one low note, and shows a notification when the page is not visible. */
  notifyAboutMessage(notification: DesktopNotification): void {
    if (this.enabled) playTones(this.#audioContext, [520]);
    void this.#showNotification(notification);
  }

  #showNotification(notification: DesktopNotification): Promise<() => void> | undefined {
    const pageIsVisible = document.visibilityState === "visible" && document.hasFocus();
    if (!this.enabled || pageIsVisible) return undefined;
    if (!("Notification" in window) || Notification.permission !== "granted") return undefined;
    return showDesktopNotification(notification);
  }
}
