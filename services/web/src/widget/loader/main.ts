// The script that a site includes. It installs `frontdesk(…)` and draws the launcher. A page may run
// the tag many times and still has one widget.

import { createPageApi, type PageApi } from "./page-api";
import { WidgetController } from "./widget-controller";

declare global {
  interface Window {
    /** Before the loader runs, this is the page's function that queues its calls in `q`. */
    frontdesk?: PageApi & { q?: unknown };
  }
}

/** The call with which a repeated script tag hands itself to the first loader. */
const TAG_CALL = "tag";

function install(script: HTMLScriptElement): void {
  const queueing = window.frontdesk;
  if (typeof queueing === "function" && "isLoaded" in queueing) {
    queueing(TAG_CALL, script);
    return;
  }
  const { siteKey } = script.dataset;
  if (!siteKey) {
    console.error("Frontdesk: The script tag needs data-site-key.");
    return;
  }
  const baseUrl = new URL("..", script.src).href.replace(/\/$/, "");
  const widget = new WidgetController(baseUrl, siteKey, script.nonce);
  if ("preview" in script.dataset) widget.preview = {};
  else widget.loadFirstDocument();
  const api = createPageApi(widget);
  // A page may have kept its queueing function, which goes on pushing to `q`.
  const q = { push: (call: ArrayLike<unknown>) => api(...Array.from(call)) };
  window.frontdesk = Object.assign(api, { isLoaded: true, q });
  api(TAG_CALL, script);
  if (Array.isArray(queueing?.q)) queueing.q.forEach(q.push);
  if (document.body) widget.start();
  else document.addEventListener("DOMContentLoaded", () => widget.start(), { once: true });
}

if (document.currentScript instanceof HTMLScriptElement) install(document.currentScript);
else console.error('Frontdesk: Load loader.js with a plain script tag, without type="module".');
