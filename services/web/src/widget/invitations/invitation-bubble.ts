// The bubble above the launcher. It never takes the focus, and a screen reader reads it politely.

import type { InviterHost } from "../loader-contract";
import { imageUrl } from "../widget-document";
import { chooseTranslation } from "../widget-texts";
import styles from "./invitation-bubble.css?inline";

const labelsByFile = import.meta.glob<string>("../texts/*.json", {
  eager: true,
  import: "dismissInvitation",
});
const DISMISS_LABELS = Object.fromEntries(
  Object.entries(labelsByFile).map(([path, label]) => [path.replace(/^.*\/|\.json$/g, ""), label]),
);

function createElement<Name extends keyof HTMLElementTagNameMap>(
  name: Name,
  properties: Partial<HTMLElementTagNameMap[Name]>,
): HTMLElementTagNameMap[Name] {
  return Object.assign(document.createElement(name), properties);
}

export class InvitationBubble {
  readonly #host: InviterHost;
  readonly #region = createElement("div", { className: "invitation-region" });
  readonly #onAccept: () => void;
  readonly #onDismiss: () => void;
  #shownContent = "";

  constructor(host: InviterHost, onAccept: () => void, onDismiss: () => void) {
    this.#host = host;
    this.#onAccept = onAccept;
    this.#onDismiss = onDismiss;
    host.addStyles(styles);
    // A screen reader only announces changes of a region that was there before.
    this.#region.setAttribute("role", "status");
    this.#region.addEventListener("keydown", ({ key }) => key === "Escape" && this.#dismiss());
    host.launcher.after(this.#region);
  }

  /** Without a text, the bubble disappears. */
  show(text: string | undefined): void {
    const { baseUrl, siteDocument, wantedLanguages } = this.#host;
    const picture = imageUrl(baseUrl, siteDocument.team_picture ?? siteDocument.logo);
    const label = chooseTranslation(DISMISS_LABELS, wantedLanguages) ?? "";
    const content = text ? [text, picture, label].join("\n") : "";
    if (content === this.#shownContent) return;
    this.#shownContent = content;
    this.#region.replaceChildren(...(text ? [this.#createBubble(text, picture, label)] : []));
  }

  #createBubble(text: string, picture: string | undefined, dismissLabel: string): HTMLElement {
    const accept = createElement("button", {
      type: "button",
      className: "invitation-accept",
      onclick: this.#onAccept,
    });
    accept.setAttribute("aria-haspopup", "dialog");
    if (picture) {
      const image = createElement("img", { src: picture, alt: "", onerror: () => image.remove() });
      accept.append(image);
    }
    accept.append(createElement("span", { dir: "auto", textContent: text }));
    const dismiss = createElement("button", {
      type: "button",
      className: "invitation-dismiss",
      title: dismissLabel,
      onclick: () => this.#dismiss(),
    });
    dismiss.setAttribute("aria-label", dismissLabel);
    const bubble = createElement("div", { className: "invitation" });
    bubble.setAttribute("part", "invitation");
    bubble.append(accept, dismiss);
    return bubble;
  }

  #dismiss(): void {
    if (this.#region.matches(":focus-within")) this.#host.launcher.focus();
    this.#onDismiss();
  }
}
