// Tests how HTTP calls handle a refusal by a limit.

import { beforeEach, expect, it, vi } from "vitest";
import { callApi } from "../api.js";

beforeEach(() => {
  vi.useFakeTimers();
});

/** Signs in at a server that refuses so many times. Returns the outcome and the number of calls. */
async function signInWithRejections(rejections: number, retryAfter: string) {
  let calls = 0;
  vi.stubGlobal("fetch", async () => {
    calls += 1;
    if (calls > rejections) return Response.json({ token: "t", expiresAt: "2030-01-01T00:00:00Z" });
    return new Response("", { status: 429, headers: { "Retry-After": retryAfter } });
  });
  const signIn = callApi({ baseUrl: "http://host" }, "SignIn", { apiKey: "key" }).catch((e) => e);
  await vi.advanceTimersByTimeAsync(60_000);
  return { outcome: await signIn, calls };
}

it("waits and tries again after a short refusal", async () => {
  expect(await signInWithRejections(2, "1")).toMatchObject({ outcome: { token: "t" }, calls: 3 });
});

it("gives up after a long refusal, or after several short ones", async () => {
  expect(await signInWithRejections(9, "60")).toMatchObject({ outcome: { status: 429 }, calls: 1 });
  expect(await signInWithRejections(9, "1")).toMatchObject({ outcome: { status: 429 }, calls: 4 });
});
