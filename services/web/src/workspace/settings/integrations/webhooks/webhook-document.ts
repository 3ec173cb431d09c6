// A webhook in the site's document, and the server's errors in plain words.

import type { ProblemCause } from "@frontdesk/client/api";
import { translateCause } from "../../../problems/problem-texts";
import type { DocumentWebhook, SiteDocument } from "../../document/site-document";
import { t } from "./texts";

export const MAX_WEBHOOKS = 32;

export type WebhookFormat = Exclude<DocumentWebhook["format"], "mcp" | undefined>;

export const hasIssuedSecret = ({ format }: DocumentWebhook) =>
  format === "shopify" || format === "mailchimp";

export function webhooksOf(document: SiteDocument): readonly DocumentWebhook[] {
  return document.webhooks ?? [];
}

export function isWebhookUrl(text: string): boolean {
  return /^https?:\/\/[^\s/@#]+(\/[^\s#]*)?$/i.test(text);
}

/** An error without a known code is shown as it is. */
export function describeDeliveryError(error: string, cause: ProblemCause | undefined): string {
  const status = cause?.arguments?.status;
  if (status?.startsWith("3")) return t("error.redirect", { status });
  return translateCause(cause) ?? error;
}
