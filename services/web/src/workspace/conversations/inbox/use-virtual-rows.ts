// Connects TanStack Virtual to Preact, so that a long list draws only the rows on the screen. The
// library is large, and a list that nobody has scrolled yet does not need it. So it loads after the
// inbox, and until then the list has its first rows.

import { useLayoutEffect, useMemo, useReducer, useRef } from "preact/hooks";
import { pageVersion } from "../../navigation/page-version";
import type * as TanStack from "./virtualizer";

const USUAL_ROW_HEIGHT = 62;
/** Rows that are drawn beyond each edge of the screen. */
const SPARE_ROWS = 3;

let library: typeof TanStack | undefined;
const download = import("./virtualizer").then(
  (loaded) => {
    library = loaded;
  },
  () => pageVersion.reportMissingPart(),
);

export function useVirtualRows(keys: readonly string[]) {
  const scroller = useRef<HTMLDivElement>(null);
  const instance = useRef<TanStack.Virtualizer<HTMLDivElement, HTMLLIElement>>(null);
  const [, rerender] = useReducer<number, void>((count) => count + 1, 0);
  // A new function makes the library place all rows again.
  const getItemKey = useMemo(() => (index: number) => keys[index] ?? index, [keys.join()]);
  if (library) {
    const options = {
      count: keys.length,
      overscan: SPARE_ROWS,
      getItemKey,
      getScrollElement: () => scroller.current,
      estimateSize: () => USUAL_ROW_HEIGHT,
      // The first rows may be on the screen already. They keep their place and their focus.
      initialRect: {
        width: 0,
        height: instance.current ? 0 : (scroller.current?.offsetHeight ?? 0),
      },
      initialOffset: () => scroller.current?.scrollTop ?? 0,
      onChange: () => rerender(),
      scrollToFn: library.elementScroll,
      observeElementRect: library.observeElementRect,
      observeElementOffset: library.observeElementOffset,
    };
    instance.current ??= new library.Virtualizer(options);
    instance.current.setOptions(options);
  }

  const virtualizer = instance.current;
  useLayoutEffect(() => {
    if (virtualizer) return virtualizer._didMount();
    void download.then(() => rerender());
    return undefined;
  }, [virtualizer]);
  useLayoutEffect(() => virtualizer?._willUpdate());
  return {
    scroller,
    virtualizer,
    items: virtualizer?.getVirtualItems() ?? listFirstRows(keys.length),
  };
}

function listFirstRows(count: number) {
  const length = Math.min(count, Math.ceil(innerHeight / USUAL_ROW_HEIGHT) + SPARE_ROWS);
  return Array.from({ length }, (_, index) => ({ index, start: 0 }));
}
