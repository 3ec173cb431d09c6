// All settings pages, in the order of the navigation.

import type { ComponentType } from "preact";
import { PersonIcon } from "../ui/icons";
import { HistoryIcon } from "./admin-icons";
import type { DocumentPath } from "./document/document-path";
import type { SiteDocument } from "./document/site-document";
import { HistoryPage } from "./history/history-page";
import { PEOPLE_TITLE, PeoplePage } from "./people/people-page";
import { RULE_PAGES } from "./rules/rule-page-list";
import { t } from "./texts";

export interface AdminPage {
  /** The page's address after `#/`. */
  path: string;
  title(): string;
  Icon: ComponentType;
  /** `rest` is the part of the address after the page's path. */
  View: ComponentType<{ rest: string }>;
  /** The sections of the document that the page edits. Their problems link to it. */
  sections?: readonly string[];
  /** The address of the form for a place in one of these sections, if it is not the page itself. */
  routeOfPlace?(path: DocumentPath, draft: SiteDocument): string;
}

export const ADMIN_PAGES: readonly AdminPage[] = [
  // start
  // widget

  {
    path: "people",
    title: () => PEOPLE_TITLE,
    Icon: PersonIcon,
    View: PeoplePage,
    sections: ["agents"],
  },

  // queues

  ...RULE_PAGES,

  // reports

  // sites
  { path: "history", title: () => t("page.history"), Icon: HistoryIcon, View: HistoryPage },
];
