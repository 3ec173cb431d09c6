// The parts of TanStack Virtual that the list uses. Naming them keeps the rest out of the download.

export {
  elementScroll,
  observeElementOffset,
  observeElementRect,
  Virtualizer,
} from "@tanstack/virtual-core";
