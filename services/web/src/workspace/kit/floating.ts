// Shows menus and tooltips beside their buttons. They go to the browser's top layer, so no
// scrolling box or dialog cuts them off.

import type { Placement } from "@floating-ui/dom";

const TOOLTIP_DELAY_MS = 450;

let positioning: Promise<typeof import("./follow-anchor") | undefined> | undefined;

/** After a failed download, panels open in the corner of the window. */
function loadPositioning() {
  positioning ??= import("./follow-anchor").catch(() => undefined);
  return positioning;
}

/** Returns a function that stops following the anchor. */
export function floatBeside(anchor: Element, panel: HTMLElement, placement: Placement): () => void {
  panel.popover = "manual";
  // Safari 16 has no popovers. The panel is then an ordinary fixed box.
  panel.showPopover?.();
  const following = loadPositioning().then((code) => code?.followAnchor(anchor, panel, placement));
  return () => void following.then((stop) => stop?.());
}

/** Gives every element with `data-tooltip` its tooltip, so that a long list pays nothing for them. */
export function installTooltips(): void {
  void loadPositioning();
  let anchor: HTMLElement | null = null;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let removeTooltip: (() => void) | undefined;
  const hide = () => {
    clearTimeout(timer);
    removeTooltip?.();
    removeTooltip = undefined;
  };
  const aimAt = (target: Element) => {
    const next = target.closest<HTMLElement>("[data-tooltip]");
    if (next === anchor) return;
    hide();
    anchor = next;
    if (!next?.dataset.tooltip) return;
    timer = setTimeout(() => {
      removeTooltip = showTooltip(next);
    }, TOOLTIP_DELAY_MS);
  };
  addEventListener(
    "pointerover",
    (event) => event.pointerType === "mouse" && aimAt(event.target as Element),
  );
  addEventListener("keyup", (event) => event.key === "Tab" && aimAt(event.target as Element));
  for (const type of ["pointerdown", "keydown", "blur"]) addEventListener(type, hide, true);
}

function showTooltip(anchor: HTMLElement): () => void {
  const { tooltip: text = "", keys = "", tooltipSide = "bottom" } = anchor.dataset;
  const tooltip = document.body.appendChild(document.createElement("div"));
  // Screen readers have the anchor's own label.
  Object.assign(tooltip, { className: "tooltip", textContent: text, ariaHidden: "true" });
  if (keys) tooltip.dataset.keys = keys;
  const stopFollowing = floatBeside(anchor, tooltip, tooltipSide as Placement);
  return () => {
    stopFollowing();
    tooltip.remove();
  };
}
