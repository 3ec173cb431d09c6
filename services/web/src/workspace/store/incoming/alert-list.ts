// The conversations that call for the agent now. It sounds for a new one, also in a hidden tab. A
// flood must never make it sound or load without a pause.

import type { Alert } from "@frontdesk/client/api";
import { t } from "../../texts";
import { serialTask } from "../serial-task";
import type { StaffStore } from "../staff-store";

const RELOAD_PAUSE_MS = 2_000;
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
  /** Newest first. Undefined until they are loaded. */
  #alerts: Alert[] | undefined;
  #loadedChange: string | undefined;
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

  /** Call this after each InboxPush. The next one repeats a load that has failed. */
  readonly reloadIfChanged = serialTask(async () => {
    const change = this.#store.inboxChangedAt ?? "";
    if (change === this.#loadedChange) return;
    const answer = await this.#store.call("ListAlerts", {}).catch(() => undefined);
    if (!answer) return;

    const { alerts = [], totalSize = 0 } = answer;
    for (const alert of alerts) if (this.#isNew(alert)) this.#announce(alert);
    this.#alerts = alerts;
    this.#loadedChange = change;
    this.count = totalSize;
    this.#store.notifyChange();
    await new Promise((resolve) => setTimeout(resolve, RELOAD_PAUSE_MS));
  });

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
