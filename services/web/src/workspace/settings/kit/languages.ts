// The languages of a site's texts for visitors.

import { TEXTS_LANGUAGE } from "../../language/page-language";
import type { SiteDocument } from "../document/site-document";

export function siteLanguages({ languages }: SiteDocument): string[] {
  return languages ?? [TEXTS_LANGUAGE];
}
