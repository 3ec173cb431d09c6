// A small choice of emoji for the composer. Arrow keys move, Enter inserts, Esc closes.

import { SmileIcon } from "lucide-preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { IconButton } from "./buttons";

const COLUMNS = 8;
const EMOJI = [
  "🙂 😊 😀 😄 😉 😅 😂 😍",
  "🤔 😮 😕 😔 😢 🙈 😎 🥳",
  "👍 👎 👋 🙏 👏 🙌 🤝 💪",
  "❤️ 🎉 ✨ ⭐ 🔥 💡 👀 ☕",
  "✅ ❌ ⚠️ ⏳ 📦 🚚 💳 📧",
].flatMap((row) => row.split(" "));
const STEPS: Record<string, number> = {
  ArrowLeft: -1,
  ArrowRight: 1,
  ArrowUp: -COLUMNS,
  ArrowDown: COLUMNS,
};

export function EmojiPicker({ label, insert }: { label: string; insert(emoji: string): void }) {
  const [isOpen, setOpen] = useState(false);
  const [focusedIndex, setFocusedIndex] = useState(0);
  const opener = useRef<HTMLButtonElement>(null);
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    (list.current?.children[focusedIndex] as HTMLElement | undefined)?.focus();
  }, [isOpen, focusedIndex]);
  const onKeyDown = (event: KeyboardEvent) => {
    const step = STEPS[event.key];
    if (step) setFocusedIndex((focusedIndex + step + EMOJI.length) % EMOJI.length);
    else if (event.key === "Escape") {
      opener.current?.focus();
      setOpen(false);
    } else return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: it closes when the focus leaves its buttons.
    <div
      class="emoji-picker"
      // Safari gives no focus to a clicked button, so the list would close before the click.
      onMouseDown={(event) => event.preventDefault()}
      onFocusOut={(event) => {
        if (!event.currentTarget.contains(event.relatedTarget as Node | null)) setOpen(false);
      }}
    >
      <IconButton
        Icon={SmileIcon}
        ref={opener}
        label={label}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      />
      {isOpen && (
        <div
          ref={list}
          class="emoji-list popup"
          role="menu"
          aria-label={label}
          onKeyDown={onKeyDown}
        >
          {EMOJI.map((emoji, index) => (
            <button
              key={emoji}
              type="button"
              role="menuitem"
              tabIndex={index === focusedIndex ? 0 : -1}
              onClick={() => {
                setOpen(false);
                insert(emoji);
              }}
            >
              {emoji}
            </button>
          ))}
        </div>
      )}
    </div>
  );
}
