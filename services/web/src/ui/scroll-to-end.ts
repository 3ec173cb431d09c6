// Keeps a scrolled view at its end when lines are added, a picture has loaded or the view's height
// changes. Does nothing when the reader has scrolled up.

import { useEffect, useLayoutEffect, useRef } from "preact/hooks";

/** A reader within this distance counts as being at the end. */
const NEAR_END_PX = 80;

const measureView = (view: Element) => ({
  top: view.scrollTop,
  area: view.clientWidth * view.clientHeight,
});

export function useScrollToEnd() {
  const view = useRef<HTMLDivElement>(null);
  const followsEnd = useRef(true);
  const last = useRef({ top: 0, area: 0 });
  const scrollToEnd = () => {
    if (!followsEnd.current || !view.current) return;
    view.current.scrollTop = view.current.scrollHeight;
    last.current = measureView(view.current);
  };
  // Other effects still change the page, which the browser would then lay out twice.
  useLayoutEffect(() => queueMicrotask(scrollToEnd));
  useEffect(() => {
    if (!view.current) return;
    const observer = new ResizeObserver(scrollToEnd);
    observer.observe(view.current);
    for (const child of view.current.children) observer.observe(child);
    return () => observer.disconnect();
  }, []);
  return {
    scrollContainer: view,
    onScroll() {
      const { current } = view;
      if (!current) return;
      const distanceToEndPx = current.scrollHeight - current.scrollTop - current.clientHeight;
      const now = measureView(current);
      // Our own scrolling and a new size also cause this event, after the end may have moved again.
      if (distanceToEndPx < NEAR_END_PX) followsEnd.current = true;
      else if (now.top < last.current.top && now.area === last.current.area)
        followsEnd.current = false;
      last.current = now;
    },
    /** Call this when the reader wants to see earlier lines. */
    stopFollowingEnd() {
      followsEnd.current = false;
    },
  };
}
