// The script that a site includes. It draws only the launcher button and loads the app on the first
// click, or at once when a chat is still open.

import { decodeBool } from "@frontdesk/client/decode";
import { getBrowserStorage, readStoredJson } from "../ui/browser-storage";
import styles from "./launcher.css?inline";
import {
  decodeStoredConversation,
  type Launcher,
  type WidgetConfig,
  type WidgetHandle,
  widgetStorageKeys,
} from "./loader-contract";
import { chooseLanguage, languageFromPath } from "./widget-texts";

const openLabels = import.meta.glob<string>("./texts/*.json", { eager: true, import: "openChat" });
const closeLabels = import.meta.glob<string>("./texts/*.json", {
  eager: true,
  import: "closeChat",
});

const ATTRIBUTE_PREFIX = "attribute";
const SVG_NAMESPACE = "http://www.w3.org/2000/svg";
const CHAT_ICON_PATH = "M4 5.5h16v11H11l-4.5 3.7v-3.7H4z";
const CLOSE_ICON_PATH = "M6 6l12 12M18 6L6 18";

function readWidgetConfig(script: HTMLScriptElement): WidgetConfig | undefined {
  const { siteKey, queue, language, name } = script.dataset;
  if (!siteKey) {
    console.error("Frontdesk: the script tag needs data-site-key");
    return undefined;
  }
  const attributes: Record<string, string> = {};
  for (const [key, value] of Object.entries(script.dataset)) {
    const attributeName = key.startsWith(ATTRIBUTE_PREFIX)
      ? key.slice(ATTRIBUTE_PREFIX.length)
      : "";
    if (attributeName && value)
      attributes[attributeName.charAt(0).toLowerCase() + attributeName.slice(1)] = value;
  }
  const available = Object.keys(openLabels).map(languageFromPath);
  return {
    origin: new URL(script.src).origin,
    siteKey,
    queue,
    language: chooseLanguage(language ? [language] : navigator.languages, available),
    visitorName: name,
    attributes,
  };
}

function createSvgIcon(path: string): SVGElement {
  const svg = document.createElementNS(SVG_NAMESPACE, "svg");
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("aria-hidden", "true");
  const line = document.createElementNS(SVG_NAMESPACE, "path");
  line.setAttribute("d", path);
  svg.append(line);
  return svg;
}

function createLauncher(root: ShadowRoot, language: string): Launcher {
  const labels = {
    open: openLabels[`./texts/${language}.json`] ?? "",
    close: closeLabels[`./texts/${language}.json`] ?? "",
  };
  const button = document.createElement("button");
  button.type = "button";
  button.className = "launcher";
  const badge = document.createElement("span");
  badge.className = "unread-badge";
  badge.hidden = true;
  const closeIcon = createSvgIcon(CLOSE_ICON_PATH);
  closeIcon.classList.add("close-icon");
  const chatIcon = createSvgIcon(CHAT_ICON_PATH);
  chatIcon.classList.add("chat-icon");
  button.append(chatIcon, closeIcon, badge);
  root.append(button);
  const launcher: Launcher = {
    button,
    showUnreadCount(count) {
      badge.hidden = count === 0;
      badge.textContent = count > 9 ? "9+" : String(count);
      if (count) button.setAttribute("aria-label", `${labels.open} (${count})`);
    },
    showPanelOpen(open) {
      button.setAttribute("aria-expanded", String(open));
      button.setAttribute("aria-label", open ? labels.close : labels.open);
    },
  };
  launcher.showPanelOpen(false);
  return launcher;
}

/** Uses a classic script, which needs no CORS headers on other origins. */
function loadWidgetApp(origin: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const script = document.createElement("script");
    script.src = `${origin}/widget/app.js`;
    script.onload = () => resolve();
    script.onerror = () => {
      script.remove();
      reject(new Error("the chat could not be loaded"));
    };
    document.head.append(script);
  });
}

function startWidget(config: WidgetConfig): void {
  const host = document.createElement("div");
  host.id = "frontdesk-widget";
  host.lang = config.language;
  const root = host.attachShadow({ mode: "open" });
  const styleSheet = new CSSStyleSheet();
  styleSheet.replaceSync(styles);
  root.adoptedStyleSheets = [styleSheet];
  const launcher = createLauncher(root, config.language);
  document.body.append(host);

  let handle: Promise<WidgetHandle | undefined> | undefined;
  const loadWidget = () => {
    launcher.button.dataset.busy = "";
    handle ??= loadWidgetApp(config.origin).then(
      () => window.frontdeskWidget?.mount(root, config, launcher),
      () => {
        // The next click tries again.
        handle = undefined;
        return undefined;
      },
    );
    void handle.then(() => delete launcher.button.dataset.busy);
    return handle;
  };
  launcher.button.addEventListener("click", async () => {
    const open = launcher.button.getAttribute("aria-expanded") === "true";
    const widget = await loadWidget();
    if (open) widget?.close();
    else widget?.open();
  });

  const keys = widgetStorageKeys(config.siteKey);
  const storage = getBrowserStorage("localStorage");
  const stored = readStoredJson(storage, keys.conversation, decodeStoredConversation);
  const wasOpen =
    readStoredJson(getBrowserStorage("sessionStorage"), keys.open, decodeBool) === true;
  if (wasOpen) void loadWidget().then((widget) => widget?.open());
  else if (stored && !stored.closed) void loadWidget();
}

const script = document.currentScript;
if (script instanceof HTMLScriptElement) {
  const config = readWidgetConfig(script);
  if (config && document.body) startWidget(config);
  else if (config) document.addEventListener("DOMContentLoaded", () => startWidget(config));
}
