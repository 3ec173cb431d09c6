// The page that the link in an email opens. It shows the widget's own app as a full page. The link's
// secret follows the `#`, so it reaches no log of a proxy.

import { type OpenConversationLinkResponse, openConversationLink } from "@frontdesk/client";
import { WidgetController } from "../widget/loader/widget-controller";
import type { PortalLink } from "../widget/loader-contract";
import { showFailure } from "./notices";
import panelStyles from "./panel.css?inline";
import { showSurvey } from "./survey";

const baseUrl = new URL("..", location.href).href.replace(/\/$/, "");
const secret = location.hash.slice(1);
const parameters = new URLSearchParams(location.search);
const clickedRating = parameters.get("rating");
const survey = parameters.get("survey");

class PortalController extends WidgetController {
  portal: PortalLink | undefined;
  override isOpen = true;

  /** The panel is the whole page. */
  override close(): void {}
}

function showConversation(link: OpenConversationLinkResponse): void {
  const { conversationId, siteKey, siteTitle = "", language } = link;
  document.title = siteTitle || document.title;
  document.documentElement.lang = language || navigator.language;
  const widget = new PortalController(baseUrl, siteKey, undefined);
  widget.portal = { secret, conversationId, siteTitle, clickedRating };
  // After a reload, the clicked rating must not serve a later survey.
  history.replaceState(null, "", `${location.pathname}#${secret}`);
  widget.set({ launcher: false });
  widget.addStyles(panelStyles);
  widget.loadFirstDocument();
  widget.start();
}

// A browser does not load the page again for a link that differs only after the `#`.
addEventListener("hashchange", () => location.reload());
if (survey) void showSurvey(baseUrl, secret, survey === "score", clickedRating);
else
  openConversationLink(baseUrl, secret).then(showConversation, (error) =>
    showFailure(baseUrl, error),
  );
