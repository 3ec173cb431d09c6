// The widget's app. It renders the panel into the loader's shadow root.

import { render } from "preact";
import baseStyles from "../ui/base.css?inline";
import { getBrowserStorage, removeStoredKey, writeStoredJson } from "../ui/browser-storage";
import { firstSupportedLanguage } from "../ui/format";
import threadStyles from "../ui/messages.css?inline";
import { ChatPanel } from "./chat-panel";
import styles from "./chat-panel.css?inline";
import formStyles from "./forms.css?inline";
import {
  type Launcher,
  type WidgetConfig,
  type WidgetHandle,
  widgetStorageKeys,
} from "./loader-contract";
import messageStyles from "./messages.css?inline";
import en from "./texts/en.json";
import { VisitorChat } from "./visitor-chat";
import type { WidgetTexts } from "./widget-texts";

const PANEL_STYLES = [baseStyles, styles, formStyles, threadStyles, messageStyles];

const textsByPath = import.meta.glob<WidgetTexts>("./texts/*.json", {
  eager: true,
  import: "default",
});

function mountWidget(root: ShadowRoot, config: WidgetConfig, launcher: Launcher): WidgetHandle {
  const styleSheet = new CSSStyleSheet();
  styleSheet.replaceSync(PANEL_STYLES.join("\n"));
  root.adoptedStyleSheets = [...root.adoptedStyleSheets, styleSheet];
  const container = document.createElement("div");
  root.append(container);

  const chat = new VisitorChat(config);
  const keys = widgetStorageKeys(config.siteKey);
  const chatTexts = textsByPath[`./texts/${config.language}.json`] ?? en;
  let open = false;

  // If the visitor's browser uses the same language, take its region for the format of dates and
  // times.
  const regionalTag = navigator.languages.find(
    (tag) => tag.split("-")[0] === config.language.split("-")[0],
  );
  const language = firstSupportedLanguage(regionalTag, config.language);
  const renderPanel = () => {
    const panel = <ChatPanel chat={chat} texts={chatTexts} language={language} close={close} />;
    render(open ? panel : null, container);
  };
  const setOpen = (shouldOpen: boolean) => {
    if (open === shouldOpen) return;
    open = shouldOpen;
    const storage = getBrowserStorage("sessionStorage");
    if (open) writeStoredJson(storage, keys.open, true);
    else removeStoredKey(storage, keys.open);
    chat.setPanelOpen(open);
    launcher.showUnreadCount(open ? 0 : chat.unreadCount);
    launcher.showPanelOpen(open);
    renderPanel();
  };
  function close() {
    setOpen(false);
    launcher.button.focus();
  }
  chat.subscribe(() => {
    if (!open) launcher.showUnreadCount(chat.unreadCount);
  });
  return { open: () => setOpen(true), close };
}

window.frontdeskWidget = { mount: mountWidget };
