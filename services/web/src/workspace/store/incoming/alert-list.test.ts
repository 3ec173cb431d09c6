import { expect, it, vi } from "vitest";
import type { StaffStore } from "../staff-store";
import { AlertList } from "./alert-list";

it("is quiet at the sign-in, and sounds four times in a minute of flood", async () => {
  vi.useFakeTimers();
  const notifyAboutRequest = vi.fn();
  const store = { notifier: { notifyAboutRequest } };
  const list = new AlertList(store as unknown as StaffStore);

  for (let second = 0; second < 60; second += 1) {
    list.applyPush({ alerts: [{ kind: "ALERT_KIND_UNASSIGNED", raisedAt: new Date().toJSON() }] });
    await vi.advanceTimersByTimeAsync(1_000);
    if (second === 0) expect(notifyAboutRequest).not.toHaveBeenCalled();
  }

  expect(notifyAboutRequest).toHaveBeenCalledTimes(4);
  vi.useRealTimers();
});
