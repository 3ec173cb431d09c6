// Keyboard shortcuts. A key that types a character in a text field is never one of them.

import { getShortcutKey, SHORTCUT_MODIFIER } from "../shortcut-keys";
import { t } from "./texts";

export type ShortcutCommand =
  | "accept"
  | "decline"
  | "note"
  | "transfer"
  | "invite"
  | "snooze"
  | "end"
  | "previous"
  | "next"
  | "search"
  | "searchAll"
  | "help"
  | { chatNumber: number };

const COMMANDS_BY_KEY: Record<string, ShortcutCommand> = {
  a: "accept",
  d: "decline",
  n: "note",
  t: "transfer",
  i: "invite",
  p: "snooze",
  e: "end",
  s: "searchAll",
  arrowup: "previous",
  arrowdown: "next",
};

/** The list in the help overlay: keys and their effects. */
export const SHORTCUT_DESCRIPTIONS: readonly (readonly [string, string])[] = [
  [`${SHORTCUT_MODIFIER} + 1 … 9`, t("goToChat")],
  [`${SHORTCUT_MODIFIER} + ↑ / ↓`, t("previousOrNext")],
  [`${SHORTCUT_MODIFIER} + A`, t("acceptFirst")],
  [`${SHORTCUT_MODIFIER} + D`, t("declineFirst")],
  [`${SHORTCUT_MODIFIER} + N`, t("switchMode")],
  [`${SHORTCUT_MODIFIER} + T`, t("transferChat")],
  [`${SHORTCUT_MODIFIER} + I`, t("inviteColleague")],
  [`${SHORTCUT_MODIFIER} + P`, t("snoozeChat")],
  [`${SHORTCUT_MODIFIER} + E`, t("endTheChat")],
  [`${SHORTCUT_MODIFIER} + S`, t("searchAll")],
  ["Enter", t("send")],
  ["Shift + Enter", t("newLine")],
  ["/", t("pickCannedReply")],
  ["/", t("search")],
  ["Esc", t("closeOrClear")],
  ["?", t("showShortcuts")],
];

/** The command for a key press, if there is one. */
export function findShortcutCommand(
  event: KeyboardEvent,
  isTyping: boolean,
): ShortcutCommand | undefined {
  if (event.isComposing) return undefined;
  const key = getShortcutKey(event);
  if (key) return /^[1-9]$/.test(key) ? { chatNumber: Number(key) } : COMMANDS_BY_KEY[key];
  if (isTyping || event.ctrlKey || event.metaKey) return undefined;
  if (event.key === "/") return "search";
  return event.key === "?" ? "help" : undefined;
}
