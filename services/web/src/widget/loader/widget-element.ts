// The element `<frontdesk-chat>` with its launcher. It stands beside `<body>`, so that it stays when
// a single-page application replaces the body.

import type { WidgetDocument } from "../widget-document";
import { deriveAccentColors, type Rgb } from "./accent-colors";
import styles from "./launcher.css?inline";
import { launcherTexts } from "./page-language";
import type { PageSettings } from "./page-settings";

const SVG_NAMESPACE = "http://www.w3.org/2000/svg";
const CHAT_ICON_PATH =
  "M12 3.5c-5 0-9 3.5-9 7.9 0 2.2 1 4.2 2.7 5.6L5 20.8l4.2-1.9c.9.2 1.8.4 2.8.4 5 0 9-3.5 9-7.9s-4-7.9-9-7.9z";
const RIGHT_TO_LEFT_LANGUAGES = /^(ar|fa|he|ur)\b/;

export interface ElementState {
  settings: PageSettings;
  /** The page's settings win over it. */
  appearance: WidgetDocument;
  awaitsDocument: boolean;
  /** The site's own label of the launcher. */
  openLabel: string | undefined;
  /** The name of the file of texts, such as "de". */
  textsLanguage: string;
  isOpen: boolean;
  appState: "absent" | "loading" | "failed" | "mounted";
  unreadCount: number;
}

function addChild<Name extends keyof HTMLElementTagNameMap>(
  parent: ParentNode,
  name: Name,
  className: string,
): HTMLElementTagNameMap[Name] {
  return parent.appendChild(Object.assign(document.createElement(name), { className }));
}

export class WidgetElement {
  readonly #host = document.createElement("frontdesk-chat");
  readonly #root = this.#host.attachShadow({ mode: "open" });
  readonly #frame = addChild(this.#root, "div", "widget");
  readonly #accentProbe = addChild(this.#frame, "i", "accent-probe");
  readonly #loadError = addChild(this.#frame, "p", "load-error");
  readonly launcher = addChild(this.#frame, "button", "launcher");
  readonly #badge = addChild(this.launcher, "span", "unread-badge");
  readonly container = addChild(this.#frame, "div", "");
  readonly #darkScheme = matchMedia("(prefers-color-scheme: dark)");
  readonly #addedStyles = new Set<string>();
  readonly #nonce: string | undefined;

  constructor(nonce: string | undefined) {
    this.#nonce = nonce;
    this.launcher.type = "button";
    this.launcher.setAttribute("part", "launcher");
    this.launcher.setAttribute("aria-haspopup", "dialog");
    this.launcher.prepend(createChatIcon());
    this.#badge.setAttribute("part", "badge");
    this.#loadError.setAttribute("role", "alert");
    this.addStyles(styles);
    // No event reports a changed CSS variable, but a transition that it starts has one.
    this.#accentProbe.addEventListener("transitionend", () => this.#applyAccentColors());
  }

  /** Adds the element to the page. Calls `onPageChange` when its language or colours may differ. */
  attach(onPageChange: () => void): void {
    const page = document.documentElement;
    page.append(this.#host);
    this.#darkScheme.addEventListener("change", onPageChange);
    new MutationObserver(() => {
      if (!this.#host.isConnected) page.append(this.#host);
      onPageChange();
    }).observe(page, { childList: true, attributeFilter: ["lang", "dir"] });
  }

  addStyles(css: string): void {
    if (this.#addedStyles.has(css)) return;
    this.#addedStyles.add(css);
    try {
      // A content security policy does not restrict constructed style sheets.
      const sheet = new CSSStyleSheet();
      sheet.replaceSync(css);
      this.#root.adoptedStyleSheets = [...this.#root.adoptedStyleSheets, sheet];
    } catch {
      // Safari before 16.4 cannot construct them.
      const style = document.createElement("style");
      if (this.#nonce) style.nonce = this.#nonce;
      style.textContent = css;
      this.#root.append(style);
    }
  }

  show(state: ElementState): void {
    const { settings, appearance, openLabel, textsLanguage, isOpen, appState, unreadCount } = state;
    const { openChat, loadFailed } = launcherTexts(textsLanguage);
    const isPageRightToLeft =
      getComputedStyle(document.body ?? document.documentElement).direction === "rtl";
    const { dataset } = this.#frame;
    this.#frame.toggleAttribute("data-pending", state.awaitsDocument);
    this.#frame.lang = textsLanguage;
    this.#frame.dir =
      isPageRightToLeft || RIGHT_TO_LEFT_LANGUAGES.test(textsLanguage) ? "rtl" : "ltr";
    dataset.position =
      settings.position ?? appearance.position ?? (isPageRightToLeft ? "left" : "right");
    const systemTheme = this.#darkScheme.matches ? "dark" : "light";
    const theme = settings.theme ?? appearance.theme ?? "auto";
    dataset.theme = theme === "auto" ? systemTheme : theme;
    this.#frame.style.setProperty("--site-accent", appearance.color ?? null);
    this.#applyAccentColors();

    // The open panel takes the launcher's place and has the one button that closes it.
    this.launcher.hidden = !settings.launcher || (isOpen && appState === "mounted");
    this.launcher.toggleAttribute("data-busy", isOpen && appState === "loading");
    const label = openLabel ?? openChat;
    this.launcher.setAttribute("aria-label", label + (unreadCount ? ` (${unreadCount})` : ""));
    this.#badge.hidden = unreadCount === 0;
    this.#badge.dataset.count = unreadCount > 9 ? "9+" : String(unreadCount);
    this.#loadError.hidden = appState !== "failed";
    this.#loadError.textContent = appState === "failed" ? loadFailed : "";
  }

  get hasFocus(): boolean {
    return document.activeElement === this.#host;
  }

  #applyAccentColors(): void {
    const accent = readRgb(getComputedStyle(this.#accentProbe).backgroundColor);
    if (!accent) return;
    const colors = deriveAccentColors(accent, this.#frame.dataset.theme === "dark");
    for (const [name, color] of Object.entries(colors))
      this.#frame.style.setProperty(name, `rgb(${color.join(" ")})`);
  }
}

/** Converts a computed colour. A canvas converts those of other colour spaces, such as oklch(). */
function readRgb(color: string): Rgb | undefined {
  let channels: ArrayLike<number> | undefined = color.match(/[\d.]+/g)?.map(Number);
  if (channels && !color.startsWith("rgb")) {
    const canvas = document.createElement("canvas").getContext("2d");
    if (!canvas) return undefined;
    canvas.fillStyle = color;
    canvas.fillRect(0, 0, 1, 1);
    channels = canvas.getImageData(0, 0, 1, 1).data;
  }
  return channels && [channels[0] ?? 0, channels[1] ?? 0, channels[2] ?? 0];
}

function createChatIcon(): SVGElement {
  const svg = document.createElementNS(SVG_NAMESPACE, "svg");
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("aria-hidden", "true");
  svg
    .appendChild(document.createElementNS(SVG_NAMESPACE, "path"))
    .setAttribute("d", CHAT_ICON_PATH);
  return svg;
}
