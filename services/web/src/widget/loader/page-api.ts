// `frontdesk(…)`: checks the page's calls and passes them to the widget. It never throws.

import { fetchCustomerJwt } from "./identity-url";
import { PAGE_EVENT_NAMES, type PageListener } from "./page-events";
import { isPlainObject, readTagSettings } from "./page-settings";
import type { WidgetController } from "./widget-controller";

export type PageApi = (...call: unknown[]) => void;

/** Handles the arguments of one call. Returns the right usage as a string if they are wrong. */
type CallHandler = (widget: WidgetController, first: unknown, second: unknown) => unknown;

const isOptionalText = (value: unknown): value is string | undefined =>
  value === undefined || typeof value === "string";

const listenerCall =
  (method: "addListener" | "removeListener"): CallHandler =>
  (widget, wantedName, listener) => {
    const name = PAGE_EVENT_NAMES.find((known) => known === wantedName);
    if (!name || typeof listener !== "function")
      return `one of the events ${PAGE_EVENT_NAMES.join(", ")} and a function`;
    return widget.events[method](name, listener as PageListener);
  };

const CALLS: Record<string, CallHandler> = {
  identify(widget, jwt) {
    if (typeof jwt === "function") return widget.identify(async () => (await jwt()) || undefined);
    if (typeof jwt === "string" && jwt) return widget.identify(jwt);
    return "a JWT, or a function that returns one";
  },
  logout: (widget) => widget.logout(),
  open(widget, options = {}) {
    const { text, queue } = isPlainObject(options) ? options : { text: null, queue: null };
    const isValid = isOptionalText(text) && isOptionalText(queue);
    if (isValid) return widget.open(text, queue);
    widget.open();
    return "nothing, or { text, queue } with strings";
  },
  close: (widget) => widget.close(),
  set: (widget, changes) =>
    isPlainObject(changes) ? widget.set(changes) : 'an object, such as { theme: "dark" }',
  track: (widget, name, value = true) =>
    typeof name === "string" && name ? widget.track(name, value) : "a name and a value",
  goal: (widget, name, value = 0) =>
    typeof name === "string" && typeof value === "number" && value >= 0 && value <= 1e9
      ? widget.countGoal(name, value)
      : "a name, and perhaps a number from 0 to 1e9",
  on: listenerCall("addListener"),
  off: listenerCall("removeListener"),
  preview: (widget, draft, content) =>
    widget.preview ? widget.showPreview(draft, { ...(content as object) }) : "a settings page",
  tag(widget, script) {
    if (!(script instanceof HTMLScriptElement) || script.dataset.siteKey !== widget.siteKey)
      return "the same data-site-key in all script tags of a page";
    widget.set(readTagSettings(script.dataset));
    const { identityUrl } = script.dataset;
    return identityUrl ? widget.setIdentityUrl(() => fetchCustomerJwt(identityUrl)) : undefined;
  },
};

export function createPageApi(widget: WidgetController): PageApi {
  return (name, first, second) => {
    const handler =
      typeof name === "string" && Object.hasOwn(CALLS, name) ? CALLS[name] : undefined;
    const usage = handler?.(widget, first, second);
    if (handler && !usage) return;
    const call = `frontdesk("${String(name)}")`;
    const message = usage ? `${call} needs ${usage}.` : `${call} does not exist.`;
    widget.reportProblem("invalid-call", message);
  };
}
