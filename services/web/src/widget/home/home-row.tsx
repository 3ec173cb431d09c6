// A row of a card on the home screen, which leads to another view.

import { ChevronRightIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";

export function HomeRow({ onClick, children }: { onClick(): void; children: ComponentChildren }) {
  return (
    <button type="button" class="home-row" onClick={onClick}>
      <span>{children}</span>
      <ChevronRightIcon />
    </button>
  );
}
