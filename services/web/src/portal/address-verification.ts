// Fetches the token with which this browser has chatted. Only a page of the shop can read it, so
// the tab goes there and comes back. The link's secret must never travel with it.

import { followLink, VISITOR_ANSWER, VISITOR_QUESTION } from "../widget/visitor-handover";

const SECRET_KEY = "frontdesk-link";
const ASKED_ORIGIN_KEY = "frontdesk-asked-origin";

export function askShopForVisitor(secret: string, widgetPage: string): void {
  sessionStorage.setItem(SECRET_KEY, secret);
  sessionStorage.setItem(ASKED_ORIGIN_KEY, new URL(widgetPage).origin);
  followLink(widgetPage + VISITOR_QUESTION, "no-referrer");
}

/** Leaves only the secret in the address, so that Reload and Back start no further attempt. */
export function takeLinkFromAddress() {
  const { hash, search, pathname } = location;
  const isBackFromShop = hash.startsWith(VISITOR_ANSWER);
  const secret = isBackFromShop ? (sessionStorage.getItem(SECRET_KEY) ?? "") : hash.slice(1);
  history.replaceState(null, "", `${pathname}#${secret}`);
  return {
    secret,
    isBackFromShop,
    clickedRating: new URLSearchParams(search).get("rating"),
    visitorToken: isBackFromShop ? takeVisitorToken(hash) : undefined,
    verifiesAtOnce: !isBackFromShop && new URLSearchParams(search).has("verify"),
  };
}

/** An impostor's page can send a token too, so only one answer of the asked origin counts. */
function takeVisitorToken(hash: string): string | undefined {
  const askedOrigin = sessionStorage.getItem(ASKED_ORIGIN_KEY);
  sessionStorage.removeItem(ASKED_ORIGIN_KEY);
  if (document.referrer !== `${askedOrigin}/`) return undefined;
  try {
    return JSON.parse(decodeURIComponent(hash.slice(VISITOR_ANSWER.length))).token.token;
  } catch {
    // This browser has never chatted.
    return undefined;
  }
}
