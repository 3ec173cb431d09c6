import { expect, it } from "vitest";
import { getShortcutKey } from "./shortcut-keys";

const press = (keys: Partial<KeyboardEvent>) =>
  ({ code: "KeyE", altKey: true, ctrlKey: false, metaKey: false, ...keys }) as KeyboardEvent;

it("needs Control and Option on a Mac, where Option alone types", () => {
  expect(getShortcutKey(press({ key: "ę" }), true)).toBeUndefined();
  expect(getShortcutKey(press({ key: "ę", ctrlKey: true }), true)).toBe("e");
});

it("ignores AltGr, which Windows reports as Control and Alt", () => {
  expect(getShortcutKey(press({ key: "€", ctrlKey: true }), false)).toBeUndefined();
  expect(getShortcutKey(press({ key: "e" }), false)).toBe("e");
});
