// Alerts the agent with a soft sound and a desktop notification.

import { decodeBool } from "@frontdesk/client/decode";
import { getBrowserStorage, readStoredJson, writeStoredJson } from "../ui/browser-storage";
import { playTones } from "../ui/tones";

const NOTIFICATIONS_ENABLED_KEY = "frontdesk:console:notifications-enabled";

export class Notifier {
  #audioContext: AudioContext | undefined;
  /** Whether the agent wants sounds and notifications. */
  enabled =
    readStoredJson(getBrowserStorage("localStorage"), NOTIFICATIONS_ENABLED_KEY, decodeBool) ??
    true;

  constructor() {
    // Browsers allow sound only after the person has interacted with the page.
    const startAudio = () => {
      this.#audioContext ??= new AudioContext();
      void this.#audioContext.resume();
    };
    document.addEventListener("pointerdown", startAudio, { once: true });
    document.addEventListener("keydown", startAudio, { once: true });
  }

  toggleEnabled(): void {
    this.enabled = !this.enabled;
    writeStoredJson(getBrowserStorage("localStorage"), NOTIFICATIONS_ENABLED_KEY, this.enabled);
    this.requestNotificationPermission();
  }

  /** Asks for permission to show notifications, but only once. Must be called from a click. */
  requestNotificationPermission(): void {
    if (!this.enabled || !("Notification" in window)) return;
    if (Notification.permission === "default") void Notification.requestPermission();
  }

  /** Plays two rising notes, and shows a notification when the page is not visible. */
  notifyAboutRequest(title: string, body: string, onClick: () => void): void {
    this.#playTones([660, 880]);
    this.#showNotification(title, body, onClick);
  }

  /** Plays one low note, and shows a notification when the page is not visible. */
  notifyAboutMessage(title: string, body: string, onClick: () => void): void {
    this.#playTones([520]);
    this.#showNotification(title, body, onClick);
  }

  #playTones(frequencies: number[]): void {
    if (this.enabled) playTones(this.#audioContext, frequencies);
  }

  #showNotification(title: string, body: string, onClick: () => void): void {
    const pageIsVisible = document.visibilityState === "visible" && document.hasFocus();
    if (!this.enabled || pageIsVisible) return;
    if (!("Notification" in window) || Notification.permission !== "granted") return;
    const notification = new Notification(title, { body, tag: title });
    notification.onclick = () => {
      window.focus();
      notification.close();
      onClick();
    };
  }
}
