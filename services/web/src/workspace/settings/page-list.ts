// All settings pages, in the order of the navigation.

import type { ComponentType } from "preact";
import { ClockIcon, PersonIcon } from "../../ui/icons";
import { REPORTS_PAGE } from "../reports/reports-page";
import { EnvelopeIcon, GlobeIcon, HistoryIcon, HomeIcon, PaletteIcon } from "./admin-icons";
import type { DocumentPath } from "./document/document-path";
import type { SiteDocument } from "./document/site-document";
import { HistoryPage } from "./history/history-page";
import { MailPage } from "./mail/mail-page";
import { BLOCKS_PAGE } from "./people/blocked-visitors";
import { PEOPLE_TITLE, PeoplePage } from "./people/people-page";
import { QueuesPage } from "./queues/queues-page";
import { RULE_PAGES } from "./rules/rule-page-list";
import { SitesPage } from "./sites/sites-page";
import { StartPage } from "./start/start-page";
import { t } from "./texts";
import { TICKETS_PAGE } from "./tickets/tickets-page";
import { WEBHOOKS_PAGE } from "./webhooks/webhooks-page";
import { WidgetPage } from "./widget/widget-page";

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
  { path: "start", title: () => t("page.start"), Icon: HomeIcon, View: StartPage },
  { path: "widget", title: () => t("page.widget"), Icon: PaletteIcon, View: WidgetPage },

  {
    path: "people",
    title: () => PEOPLE_TITLE,
    Icon: PersonIcon,
    View: PeoplePage,
    sections: ["agents"],
  },

  {
    path: "queues",
    title: () => t("page.queues"),
    Icon: ClockIcon,
    View: QueuesPage,
    sections: ["queues", "calendars", "default_queue"],
  },
  TICKETS_PAGE,

  ...RULE_PAGES,

  {
    path: "mail",
    title: () => t("page.mail"),
    Icon: EnvelopeIcon,
    View: MailPage,
    sections: ["mail"],
  },

  REPORTS_PAGE,

  {
    path: "sites",
    title: () => t("page.sites"),
    Icon: GlobeIcon,
    View: SitesPage,
    sections: ["title", "origins"],
  },
  WEBHOOKS_PAGE,
  { path: "history", title: () => t("page.history"), Icon: HistoryIcon, View: HistoryPage },
];

/** These pages must work without the document. */
export const SUPERVISOR_PAGES: readonly AdminPage[] = [REPORTS_PAGE, BLOCKS_PAGE];
