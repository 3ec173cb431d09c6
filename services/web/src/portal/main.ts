// The page that the link in an email opens. It shows the widget's own app as a full page. The link's
// secret follows the `#`, so it reaches no log of a proxy.

import {
  HttpError,
  type OpenConversationLinkResponse,
  openConversationLink,
  replyThroughLink,
} from "@frontdesk/client";
import { AppFiles } from "../widget/loader/app-files";
import { choosePageLanguage } from "../widget/loader/page-language";
import { WidgetController } from "../widget/loader/widget-controller";
import type { PortalLink } from "../widget/loader-contract";
import { linkExpiredText, linkExpiredTitle, loadFailed } from "../widget/texts/en.json";
import { askShopForVisitor, takeLinkFromAddress } from "./address-verification";
import panelStyles from "./panel.css?inline";

const HTTP_NOT_FOUND = 404;
const HTTP_CONFLICT = 409;

const baseUrl = new URL("..", location.href).href.replace(/\/$/, "");
const clientMsgId = crypto.getRandomValues(new Uint32Array(4)).join("-");
const { secret, visitorToken, verifiesAtOnce, isBackFromShop, clickedRating } =
  takeLinkFromAddress();

class PortalController extends WidgetController {
  portal: PortalLink | undefined;
  override isOpen = true;

  /** The panel is the whole page. */
  override close(): void {}
}

async function replyPrivately(text: string): Promise<void> {
  try {
    location.hash = await replyThroughLink(baseUrl, { secret, clientMsgId, text });
  } catch (error) {
    // The address was verified meanwhile. The draft outlasts the reload.
    if (error instanceof HttpError && error.status === HTTP_CONFLICT) location.reload();
    throw error;
  }
}

function showConversation(link: OpenConversationLinkResponse): void {
  const { conversationId, siteKey, siteTitle = "", language, isAddressClaimed = false } = link;
  document.title = siteTitle || document.title;
  document.documentElement.lang = language || navigator.language;
  const widget = new PortalController(baseUrl, siteKey, undefined);
  const { widgetPage } = link;
  const confirmAddress = widgetPage ? () => askShopForVisitor(secret, widgetPage) : undefined;
  if (verifiesAtOnce) confirmAddress?.();
  const hasTriedVerifying = isBackFromShop || (verifiesAtOnce && !confirmAddress);
  widget.portal = {
    secret,
    conversationId,
    siteTitle,
    isAddressClaimed,
    replyPrivately,
    confirmAddress,
    hasTriedVerifying,
    clickedRating,
  };
  widget.set({ launcher: false });
  widget.addStyles(panelStyles);
  widget.loadFirstDocument();
  widget.start();
}

async function showFailure(error: unknown): Promise<void> {
  const { textsLanguage } = choosePageLanguage([...navigator.languages]);
  const translated = await new AppFiles(baseUrl).loadTexts(textsLanguage).catch(() => undefined);
  const texts = { linkExpiredText, linkExpiredTitle, loadFailed, ...translated };
  const hasExpired = error instanceof HttpError && error.status === HTTP_NOT_FOUND;
  const title = hasExpired ? texts.linkExpiredTitle : texts.loadFailed;
  const notice = document.body.appendChild(document.createElement("main"));
  notice.appendChild(document.createElement("h1")).append(title);
  if (hasExpired) notice.appendChild(document.createElement("p")).append(texts.linkExpiredText);
  document.title = title;
  document.documentElement.lang = translated ? textsLanguage : "en";
  document.dir = document.documentElement.lang === "ar" ? "rtl" : "ltr";
}

// A browser does not load the page again for a link that differs only after the `#`.
addEventListener("hashchange", () => location.reload());
openConversationLink(baseUrl, secret, visitorToken).then(showConversation, showFailure);
