// A webhook in the site's document, and the server's errors in plain words.

import type { DocumentWebhook, SiteDocument } from "../document/site-document";
import { t } from "./texts";

export const MAX_WEBHOOKS = 32;

export type WebhookFormat = NonNullable<DocumentWebhook["format"]>;

export const hasIssuedSecret = ({ format }: DocumentWebhook) =>
  format === "shopify" || format === "mailchimp";

export function webhooksOf(document: SiteDocument): readonly DocumentWebhook[] {
  return document.webhooks ?? [];
}

export function isWebhookUrl(text: string): boolean {
  return /^https?:\/\/[^\s/@#]+(\/[^\s#]*)?$/i.test(text);
}

/** An error that no pattern knows is shown as it is. */
export function describeDeliveryError(error: string): string {
  const [, status] = /^the receiver answered with status (\d+)$/.exec(error) ?? [];
  if (status) return t(status.startsWith("3") ? "error.redirect" : "error.status", { status });
  if (error.startsWith("the receiver did not answer")) return t("error.timeout");
  if (error.startsWith("the address is not public")) return t("error.private");
  if (error.startsWith("the answer is too long")) return t("error.unusable");
  if (error.endsWith("ACCESS_DENIED")) return t("error.scopes");
  const [, cause] = /^cannot reach the receiver: (.*)$/.exec(error) ?? [];
  return cause ? t("error.unreachable", { cause }) : error;
}
