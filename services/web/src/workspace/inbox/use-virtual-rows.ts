// Connects TanStack Virtual to Preact, so that a long list draws only the rows on the screen.

import {
  elementScroll,
  observeElementOffset,
  observeElementRect,
  Virtualizer,
} from "@tanstack/virtual-core";
import { useLayoutEffect, useMemo, useReducer, useRef, useState } from "preact/hooks";

const USUAL_ROW_HEIGHT = 62;

export function useVirtualRows(keys: readonly string[]) {
  const scroller = useRef<HTMLDivElement>(null);
  const [, rerender] = useReducer<number, void>((count) => count + 1, 0);
  const options = {
    count: keys.length,
    overscan: 3,
    // A new function makes the library place all rows again.
    getItemKey: useMemo(() => (index: number) => keys[index] ?? index, [keys.join()]),
    getScrollElement: () => scroller.current,
    estimateSize: () => USUAL_ROW_HEIGHT,
    onChange: () => rerender(),
    scrollToFn: elementScroll,
    observeElementRect,
    observeElementOffset,
  };
  const [virtualizer] = useState(() => new Virtualizer<HTMLDivElement, HTMLLIElement>(options));
  virtualizer.setOptions(options);
  useLayoutEffect(() => virtualizer._didMount(), []);
  useLayoutEffect(() => virtualizer._willUpdate());
  return { scroller, virtualizer };
}
