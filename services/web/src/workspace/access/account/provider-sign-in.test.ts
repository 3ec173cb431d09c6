import { expect, test, vi } from "vitest";
import { createFakeSession } from "../../store/fake-browser";
import {
  completeProviderSignIn,
  consumeSignInOutcome,
  fetchSignInMethods,
  providerSignInUrl,
  signInOutcomeText,
} from "./provider-sign-in";

function stubPageAddress(hash: string): string[] {
  const replacedAddresses: string[] = [];
  vi.stubGlobal("location", { hash });
  vi.stubGlobal("history", {
    replaceState: (_: null, __: string, to: string) => replacedAddresses.push(to),
  });
  return replacedAddresses;
}

test("consumeSignInOutcome removes the outcome from the address", () => {
  const shown = stubPageAddress("#sign-in=no-account");
  expect(consumeSignInOutcome()).toBe("no-account");
  expect(shown).toEqual(["#/"]);
});

test("consumeSignInOutcome keeps other fragments", () => {
  for (const hash of ["", "#chat", "#/search?q=#sign-in=ok"]) {
    const shown = stubPageAddress(hash);
    expect(consumeSignInOutcome()).toBeUndefined();
    expect(shown).toEqual([]);
  }
});

test("signInOutcomeText never repeats text from the address", () => {
  expect(signInOutcomeText("denied")).not.toBe(signInOutcomeText("expired"));
  expect(signInOutcomeText("something-new")).toBe("Signing in did not work. Please try again.");
});

test.each([
  ["unverified", /not verified/],
  ["not-allowed", /not allowed to sign in here/],
])("a person who is refused as %s reads the reason", async (outcome, reason) => {
  const text = await completeProviderSignIn(createFakeSession(), outcome);

  expect(text).toMatch(reason);
});

test("providerSignInUrl contains the requested site", () => {
  const start = "https://chat.example/auth/oidc/start";
  expect(providerSignInUrl(start, null)).toBe(start);
  expect(providerSignInUrl(start, "a&b")).toBe(`${start}?site=a%26b`);
});

test("fetchSignInMethods falls back to passwords", async () => {
  vi.stubGlobal("fetch", async () => new Response("{}", { status: 404 }));
  expect(await fetchSignInMethods()).toEqual({ password: true, oidc: null });
});
