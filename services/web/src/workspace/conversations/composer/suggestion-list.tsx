// A list of suggestions above the composer. The focus stays in the text field. Arrow keys select,
// Enter or Tab chooses, Esc closes the list.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

const LIST_ID = "suggestion-list";

export interface Suggestions<Item> {
  items: readonly Item[];
  selectedIndex: number;
  /** For the text field. They describe the list to screen readers. */
  ariaAttributes: Record<string, string>;
  choose(item: Item): void;
  /** Returns true when the list has handled the key. */
  onKeyDown(event: KeyboardEvent): boolean;
}

interface SuggestionOptions<Item> {
  items: readonly Item[];
  /** The first item is selected whenever this changes. */
  query: string | undefined;
  choose(item: Item): void;
  close(): void;
}

export function useSuggestions<Item>(options: SuggestionOptions<Item>): Suggestions<Item> {
  const { items, query, choose, close } = options;
  const [selection, setSelection] = useState({ query, index: 0 });
  if (selection.query !== query) setSelection({ query, index: 0 });
  const selectedIndex =
    selection.query === query && selection.index < items.length ? selection.index : 0;
  const onKeyDown = (event: KeyboardEvent) => {
    const selectedItem = items[selectedIndex];
    if (!selectedItem || event.altKey || event.shiftKey) return false;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) setSelection({ query, index: (selectedIndex + step + items.length) % items.length });
    else if (event.key === "Enter" || event.key === "Tab") choose(selectedItem);
    else if (event.key === "Escape") close();
    else return false;
    event.preventDefault();
    return true;
  };
  const ariaAttributes: Record<string, string> =
    items.length > 0
      ? { "aria-controls": LIST_ID, "aria-activedescendant": `${LIST_ID}-${selectedIndex}` }
      : {};
  return { items, selectedIndex, ariaAttributes, choose, onKeyDown };
}

interface SuggestionListProps<Item> {
  label: string;
  suggestions: Suggestions<Item>;
  renderItem(item: Item): ComponentChildren;
}

export function SuggestionList<Item>({
  label,
  suggestions,
  renderItem,
}: SuggestionListProps<Item>) {
  const { items, selectedIndex } = suggestions;
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    list.current?.children[selectedIndex]?.scrollIntoView({ block: "nearest" });
  }, [selectedIndex]);
  if (items.length === 0) return null;
  return (
    <div
      ref={list}
      class="suggestion-list popover"
      id={LIST_ID}
      role="listbox"
      aria-label={label}
      tabIndex={0}
      // The list closes when the text field loses the focus.
      onMouseDown={(event) => event.preventDefault()}
    >
      {items.map((item, index) => (
        // biome-ignore lint/a11y/useKeyWithClickEvents: the text field has the keys for it.
        // biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the text field.
        <div
          key={index}
          id={`${LIST_ID}-${index}`}
          class="menu-item"
          role="option"
          aria-selected={index === selectedIndex}
          onClick={() => suggestions.choose(item)}
        >
          {renderItem(item)}
        </div>
      ))}
    </div>
  );
}
