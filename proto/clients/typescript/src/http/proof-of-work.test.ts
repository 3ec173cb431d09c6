import { createHash } from "node:crypto";
import { expect, it, vi } from "vitest";
import { requestVisitorToken } from "./http-api.js";
import { solveChallenge } from "./proof-of-work.js";

const SEED = "0192f3a4-5b6c-7d8e-9f01-23456789abcd";

it("finds the nonce of the schema's test vector", async () => {
  expect(await solveChallenge(SEED, 12)).toBe(1644);
});

it("agrees with SHA-256 for seeds of every length", async () => {
  for (let length = 1; length <= 44; length += 1) {
    const seed = SEED.repeat(2).slice(0, length);
    const text = `${seed}:${await solveChallenge(seed, 8)}`;
    expect(createHash("sha256").update(text).digest()[0]).toBe(0);
  }
});

it("refuses a task that would never end", async () => {
  await expect(solveChallenge(SEED, 33)).rejects.toMatchObject({ status: 0 });
});

it("is solved when the server asks for it", async () => {
  vi.stubGlobal("fetch", async (url: string, { body }: { body: string }) => {
    if (url.endsWith(":issueVisitorChallenge"))
      return Response.json({ challenge: "c", seed: SEED, difficultyBits: 12 });
    if (!body.includes('"proof":{"challenge":"c","nonce":1644}'))
      return new Response("", { status: 409 });
    return Response.json({ token: "t", expiresAt: "2030-01-01T00:00:00Z" });
  });
  expect(await requestVisitorToken("http://host", { siteKey: "pk" })).toMatchObject({ token: "t" });
});
