import { decodeString } from "@frontdesk/client/decode";
import { expect, it } from "vitest";
import { readStoredJson, writeStoredJson } from "./browser-storage";

it("ignores damaged values", () => {
  for (const text of ["{", "null", "7"]) {
    const storage = { getItem: () => text } as unknown as Storage;
    expect(readStoredJson(storage, "key", decodeString)).toBeUndefined();
  }
});

it("does not fail when storage is forbidden or full", () => {
  const setItem = () => {
    throw new Error("full");
  };
  expect(() => writeStoredJson({ setItem } as unknown as Storage, "key", 1)).not.toThrow();
  expect(() => writeStoredJson(undefined, "key", 1)).not.toThrow();
  expect(readStoredJson(undefined, "key", decodeString)).toBeUndefined();
});
