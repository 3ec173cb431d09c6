// Tests that only a person's input keeps a sign-in alive.

import type { ChatClient } from "@frontdesk/client/staff";
import { afterEach, expect, it, vi } from "vitest";
import type { StaffSession } from "./staff-session";
import { extendTokenOnInput } from "./token-extension";

afterEach(() => void vi.unstubAllGlobals());

it("extends an old token at the next input, and a new one not at all", async () => {
  vi.stubGlobal("window", new EventTarget());
  let now = 61_000;
  const session = { claims: { iat: 1, exp: 8 * 3600 }, storeToken: vi.fn() };
  const sendRequest = vi.fn(async () => ({ tokenRefreshed: { token: "new", expiresAt: "later" } }));
  const client = { serverTimeMs: () => now, sendRequest } as unknown as ChatClient;
  extendTokenOnInput(session as unknown as StaffSession, client, new AbortController().signal);

  window.dispatchEvent(new Event("keydown"));
  now += 3_600_000;
  expect(sendRequest).not.toHaveBeenCalled();

  window.dispatchEvent(new Event("keydown"));
  window.dispatchEvent(new Event("pointerdown"));
  await vi.waitFor(() => expect(session.storeToken).toHaveBeenCalledWith("new", "later"));
  expect(sendRequest).toHaveBeenCalledTimes(1);
});
