// The conversations that call for the agent now. It sounds for a new one, also in a hidden tab. A
// flood must never make it sound without a pause.

import type { Alert, AlertsPush } from "@frontdesk/client/api";
import { applyAlertsPush } from "@frontdesk/client/staff";
import { t } from "../../texts";
import type { StaffStore } from "../staff-store";

/** Further alerts of the same kind only raise the count. */
const SOUND_PAUSE_MS = 15_000;

/** By the names that pushes use. */
export const ALERT_TITLES: Record<string, string> = {
  unassigned: t("alert.unassigned"),
  woken: t("alert.woken"),
  undelivered: t("alert.undelivered"),
  missed_target: t("alert.missed_target"),
  window_closing: t("alert.window_closing"),
};

export class AlertList {
  readonly #store: StaffStore;
  readonly #soundedAtMs = new Map<string, number>();
  /** Newest first. Undefined until they have arrived. */
  #alerts: Alert[] | undefined;
  count = 0;

  constructor(store: StaffStore) {
    this.#store = store;
  }

  includes(id: string): boolean {
    return this.#alerts?.some(({ conversationId }) => conversationId === id) ?? false;
  }

  isUndelivered(id: string): boolean {
    const alert = this.#alerts?.find(({ conversationId }) => conversationId === id);
    return alert?.kind === "ALERT_KIND_UNDELIVERED";
  }

  applyPush(push: AlertsPush): void {
    for (const alert of push.alerts ?? []) if (this.#isNew(alert)) this.#announce(alert);
    this.#alerts = applyAlertsPush(this.#alerts ?? [], push);
    this.count = push.totalSize ?? 0;
  }

  /** The alerts that wait at the sign-in are not new. */
  #isNew(alert: Alert): boolean {
    return this.#alerts !== undefined && raisedAtMs(alert) > raisedAtMs(this.#alerts[0]);
  }

  #announce(alert: Alert): void {
    const kind = (alert.kind ?? "").replace("ALERT_KIND_", "").toLowerCase();
    if (Date.now() - (this.#soundedAtMs.get(kind) ?? 0) < SOUND_PAUSE_MS) return;
    this.#soundedAtMs.set(kind, Date.now());
    this.#store.notifier.notifyAboutRequest({
      title: ALERT_TITLES[kind] ?? "Frontdesk",
      body: "",
      tag: alert.conversationId ?? "",
    });
  }
}

function raisedAtMs(alert: Alert | undefined): number {
  return alert?.raisedAt ? Date.parse(alert.raisedAt) : 0;
}
