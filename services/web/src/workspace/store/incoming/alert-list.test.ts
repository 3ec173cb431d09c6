import { expect, it, vi } from "vitest";
import type { StaffStore } from "../staff-store";
import { AlertList } from "./alert-list";

it("is quiet at the sign-in, and sounds four times in a minute of flood", async () => {
  vi.useFakeTimers();
  const notifyAboutRequest = vi.fn();
  const call = vi.fn(async () => ({
    alerts: [{ kind: "ALERT_KIND_UNASSIGNED", raisedAt: new Date().toJSON() }],
  }));
  const store = { inboxChangedAt: "", call, notifier: { notifyAboutRequest }, notifyChange() {} };
  const list = new AlertList(store as unknown as StaffStore);

  for (let second = 0; second < 60; second += 1) {
    store.inboxChangedAt = String(second);
    void list.reloadIfChanged();
    await vi.advanceTimersByTimeAsync(1_000);
    if (second === 0) expect(notifyAboutRequest).not.toHaveBeenCalled();
  }

  expect(notifyAboutRequest).toHaveBeenCalledTimes(4);
  expect(call.mock.calls.length).toBeLessThanOrEqual(31);
  vi.useRealTimers();
});
