// Tests how a page follows the verdict about a file.

import type { FileVerdict } from "@frontdesk/client";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { followVerdict } from "./file-verdict";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("a page asks through an outage, and stops at the verdict", async () => {
  const fetchVerdict = vi
    .fn<(id: string) => Promise<FileVerdict>>()
    .mockResolvedValueOnce("waiting")
    .mockRejectedValueOnce({ retryable: true })
    .mockResolvedValue("infected");
  const seen: FileVerdict[] = [];

  followVerdict("file", fetchVerdict, (verdict) => seen.push(verdict));
  await vi.advanceTimersByTimeAsync(600_000);

  expect(seen).toEqual(["waiting", "waiting", "infected"]);
});

test("a file that has left the screen is no longer asked for", async () => {
  const fetchVerdict = vi.fn(async (): Promise<FileVerdict> => "waiting");
  const stop = followVerdict("file", fetchVerdict, () => {});
  await vi.advanceTimersByTimeAsync(2_000);

  stop();
  await vi.advanceTimersByTimeAsync(600_000);

  expect(fetchVerdict).toHaveBeenCalledTimes(2);
});
