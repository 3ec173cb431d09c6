// Keeps a panel beside its anchor and on the screen. The first view of a page does not wait for it.

import { autoUpdate, computePosition, flip, offset, type Placement, shift } from "@floating-ui/dom";

/** Returns a function that stops following. */
export function followAnchor(anchor: Element, panel: HTMLElement, placement: Placement) {
  const middleware = [offset(6), flip({ padding: 8 }), shift({ padding: 8, crossAxis: true })];
  return autoUpdate(anchor, panel, async () => {
    if (!anchor.isConnected) panel.hidden = true;
    const { x, y } = await computePosition(anchor, panel, {
      placement,
      middleware,
      strategy: "fixed",
    });
    Object.assign(panel.style, { left: `${Math.round(x)}px`, top: `${Math.round(y)}px` });
  });
}
