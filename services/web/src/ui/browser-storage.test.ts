import { decodeString } from "@frontdesk/client/decode";
import { expect, it, vi } from "vitest";
import { readStoredJson, writeStoredJson } from "./browser-storage";

it("ignores damaged values", () => {
  for (const text of ["{", "null", "7"]) {
    vi.stubGlobal("localStorage", { getItem: () => text });
    expect(readStoredJson("localStorage", "key", decodeString)).toBeUndefined();
  }
});

it("does not fail when storage is forbidden or full", () => {
  const setItem = () => {
    throw new Error("full");
  };
  vi.stubGlobal("localStorage", { setItem });
  vi.stubGlobal("sessionStorage", undefined);
  expect(() => writeStoredJson("localStorage", "key", 1)).not.toThrow();
  expect(() => writeStoredJson("sessionStorage", "key", 1)).not.toThrow();
  expect(readStoredJson("sessionStorage", "key", decodeString)).toBeUndefined();
});
