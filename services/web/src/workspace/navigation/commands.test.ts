import { expect, it } from "vitest";
import { describeKeyPress } from "./commands";

it.each([
  ["Option types on a Mac", true, { key: "ę", altKey: true }, "ę"],
  ["a Mac needs Control too", true, { key: "ę", altKey: true, ctrlKey: true }, "alt+e"],
  ["Control alone edits text on a Mac", true, { key: "e", ctrlKey: true }, ""],
  ["Windows reports AltGr as two keys", false, { key: "€", altKey: true, ctrlKey: true }, "€"],
  ["a Russian keyboard works by position", false, { key: "у", ctrlKey: true }, "mod+e"],
  ["Alt types by number on Windows", false, { key: "2", code: "Numpad2", altKey: true }, ""],
  ["Shift is part of a question mark", false, { key: "?", shiftKey: true }, "?"],
  ["Shift changes a letter", false, { key: "E", shiftKey: true }, "shift+e"],
])("%s", (_name, isApple, keys, expected) => {
  const event = { code: "KeyE", ctrlKey: false, ...keys } as KeyboardEvent;
  expect(describeKeyPress(event, isApple)).toBe(expected);
});
