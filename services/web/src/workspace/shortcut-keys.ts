// The keys that are held for a shortcut. On a Mac, Option alone types characters such as ę and €.

const IS_APPLE = /^(Mac|iP)/.test(globalThis.navigator?.platform ?? "");

export const SHORTCUT_MODIFIER = IS_APPLE ? "⌃⌥" : "Alt";

/** "Alt+E". */
export function shortcutLabel(key: string | number): string {
  return `${SHORTCUT_MODIFIER}+${key}`;
}

/** The key that is pressed with the modifier, in lower case: "e", "1" or "arrowup". */
export function getShortcutKey(event: KeyboardEvent, isApple = IS_APPLE): string | undefined {
  if (!event.altKey || event.metaKey || event.ctrlKey !== isApple) return undefined;
  // With Control and Option, `key` is still the character that Option would type.
  return (isApple ? event.code.replace(/^(Key|Digit)/, "") : event.key).toLowerCase();
}
