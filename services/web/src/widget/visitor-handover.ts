// The page of an email's link asks a page of the shop who has chatted in this browser.

export const VISITOR_QUESTION = "#frontdesk-confirm";
/** The widget's stored token follows it. */
export const VISITOR_ANSWER = "#visitor=";

/** Unlike `location`, a link can overrule the page's referrer policy. */
export function followLink(href: string, referrerPolicy: ReferrerPolicy): void {
  Object.assign(document.createElement("a"), { href, referrerPolicy, target: "_self" }).click();
}
