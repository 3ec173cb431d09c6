// Shows the real widget with a draft of the site's document, for the settings pages. The frame has no
// address, so no other site can embed it, and the draft reaches it by a plain function call.

import { useEffect, useRef, useState } from "preact/hooks";
import type { PreviewContent } from "./loader-contract";

interface WidgetPreviewProps extends PreviewContent {
  /** The frame's name for screen readers. */
  title: string;
  /** In the format of `GET /v1/widget/{site key}`. */
  document: unknown;
  language?: string | undefined;
  theme?: "auto" | "light" | "dark" | undefined;
  open?: boolean | undefined;
  class?: string | undefined;
}

type WidgetCall = (...call: unknown[]) => void;

const EMPTY_PAGE = '<!doctype html><html lang="en"><title>Preview</title><body></body></html>';

export function WidgetPreview(props: WidgetPreviewProps) {
  const { document: draft, invitation, question, language = null, theme = null } = props;
  const isOpen = props.open ?? question !== undefined;
  const frame = useRef<HTMLIFrameElement>(null);
  const [widget, setWidget] = useState<{ call: WidgetCall }>();

  useEffect(() => {
    widget?.call("set", { language, theme });
    widget?.call("preview", draft, { invitation, question });
  }, [widget, language, theme, JSON.stringify([draft, invitation, question])]);
  useEffect(() => widget?.call(isOpen ? "open" : "close"), [widget, isOpen]);

  const startWidget = () => {
    const page = frame.current?.contentWindow;
    if (page) addLoader(page, (call) => setWidget({ call }));
  };
  return (
    <iframe
      ref={frame}
      class={props.class}
      title={props.title}
      srcdoc={EMPTY_PAGE}
      onLoad={startWidget}
    />
  );
}

function addLoader(page: Window, onLoad: (call: WidgetCall) => void): void {
  // The frame would share the storage of the settings page.
  for (const kind of ["localStorage", "sessionStorage"])
    Object.defineProperty(page, kind, { value: undefined });
  // A frame is only transparent if its colour scheme is that of the page around it.
  page.document.documentElement.style.colorScheme = getComputedStyle(document.body).colorScheme;
  const script = page.document.createElement("script");
  script.src = new URL("widget/loader.js", location.href).href;
  Object.assign(script.dataset, { siteKey: "preview", preview: "" });
  script.onload = () => onLoad((page as Window & { frontdesk: WidgetCall }).frontdesk);
  page.document.head.append(script);
}
