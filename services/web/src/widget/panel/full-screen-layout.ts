// On a phone the panel fills the part of the screen that the keyboard leaves free, and the page
// behind it stands still.

import type { RefObject } from "preact";
import { useLayoutEffect } from "preact/hooks";

/** The same query as in chat-panel.css. */
const FULL_SCREEN_QUERY = "(max-width: 480px), (max-height: 480px)";

export function useFullScreenLayout(panel: RefObject<HTMLElement | null>): void {
  useLayoutEffect(() => {
    const viewport = globalThis.visualViewport;
    if (!viewport) return;
    const fullScreen = matchMedia(FULL_SCREEN_QUERY);
    let unlockPage: (() => void) | undefined;
    const fitPanel = () => {
      // A keyboard shrinks only the visual viewport. Zooming does so too, but also scales it.
      const isZoomed = Math.abs(viewport.scale - 1) > 0.01;
      const style = panel.current?.style;
      style?.setProperty("--visible-height", isZoomed ? null : `${viewport.height}px`);
      style?.setProperty("--visible-top", isZoomed ? null : `${viewport.offsetTop}px`);
      unlockPage?.();
      unlockPage = fullScreen.matches ? lockPageScrolling() : undefined;
    };
    fitPanel();
    const listeners = new AbortController();
    const { signal } = listeners;
    viewport.addEventListener("resize", fitPanel, { signal });
    viewport.addEventListener("scroll", fitPanel, { signal });
    return () => {
      listeners.abort();
      unlockPage?.();
    };
  }, [panel]);
}

/** Returns a function that restores the page's own style. */
function lockPageScrolling(): () => void {
  const { style } = document.documentElement;
  const { overflow } = style;
  style.overflow = "hidden";
  return () => {
    style.overflow = overflow;
  };
}
