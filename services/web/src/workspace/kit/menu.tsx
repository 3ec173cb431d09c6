// A menu of actions. The arrows, Home, End and an item's first letter move through it.

import { CheckIcon } from "lucide-preact";
import type { ComponentChildren, ComponentType } from "preact";
import { Keys } from "./controls";
import { Popover, type TriggerProps } from "./popover";

export interface MenuItem {
  label: string;
  Icon?: ComponentType;
  hint?: ComponentChildren;
  keys?: string;
  danger?: boolean;
  checked?: boolean;
  disabled?: boolean;
  href?: string;
  run?(): unknown;
}

export type MenuEntry = MenuItem | "separator" | false | undefined;

type MenuProps = TriggerProps & { items: readonly MenuEntry[]; children?: ComponentChildren };

export function Menu({ items, children, ...props }: MenuProps) {
  return (
    <Popover {...props} role="menu" trigger={children} onKeyDown={moveFocus}>
      {(close) =>
        items.map((item, index) =>
          item === "separator" ? (
            <hr key={index} />
          ) : (
            item && <MenuRow key={index} item={item} close={close} />
          ),
        )
      }
    </Popover>
  );
}

function MenuRow({ item, close }: { item: MenuItem; close(): void }) {
  const props = {
    class: item.danger ? "menu-item danger" : "menu-item",
    role: item.checked === undefined ? "menuitem" : "menuitemcheckbox",
    "aria-checked": item.checked,
    children: <ItemContent {...item} leading={item.Icon && <item.Icon />} />,
    onPointerMove: (event: Event) => (event.currentTarget as HTMLElement).focus(),
    onClick: () => {
      close();
      item.run?.();
    },
  } as const;
  if (item.href) return <a href={item.href} {...props} />;
  return <button type="button" disabled={item.disabled} {...props} />;
}

export function ItemContent(item: MenuItem & { leading?: ComponentChildren }) {
  return (
    <>
      {item.leading}
      <span class="menu-label truncated">{item.label}</span>
      {item.hint && <span class="caption truncated">{item.hint}</span>}
      {item.keys && (
        <span aria-hidden="true">
          <Keys keys={item.keys} />
        </span>
      )}
      {item.checked && <CheckIcon />}
    </>
  );
}

function moveFocus(event: KeyboardEvent, close: () => void) {
  if (event.key === "Tab") return close();
  if (event.ctrlKey || event.metaKey) return;
  const menu = event.currentTarget as HTMLElement;
  const rows = [...menu.querySelectorAll<HTMLElement>(".menu-item:not(:disabled)")];
  const index = rows.indexOf(event.target as HTMLElement);
  const following = [...rows.slice(index + 1), ...rows];
  const targets = {
    ArrowDown: following[0],
    ArrowUp: rows.at(index - 1),
    Home: rows[0],
    End: rows.at(-1),
  };
  const next =
    targets[event.key as keyof typeof targets] ??
    following.find((row) => row.textContent[0]?.toLowerCase() === event.key);
  if (!next) return;
  event.preventDefault();
  next.focus();
}
