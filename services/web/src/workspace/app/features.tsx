// The features of the workspace, in the order of the rail. Each is downloaded when first opened.

import {
  ActivityIcon,
  BookOpenIcon,
  ChartColumnIcon,
  ClipboardCheckIcon,
  InboxIcon,
  SearchIcon,
  SettingsIcon,
  UsersRoundIcon,
} from "lucide-preact";
import { type Feature, lazyPage } from "../store/feature";
import { ROOMS_FEATURE } from "../team/rooms/feature";
import { t } from "./texts";

export const InboxPage = lazyPage(() => import("../conversations/inbox/inbox-page"));
const SearchPage = lazyPage(() => import("../conversations/search/search-page"));
const CustomersPage = lazyPage(() => import("../customers/records/customers-page"));
const ArticlesPage = lazyPage(() => import("../knowledge/articles/articles-page"));
const ReviewsPage = lazyPage(() => import("../reports/reviews/reviews-page"));
const LivePage = lazyPage(() => import("../reports/live/live-page"));
const ReportsPage = lazyPage(() => import("../reports/statistics/reports-page"));
const SettingsPage = lazyPage(() => import("../settings/settings-page"));

export const FEATURES: readonly Feature[] = [
  { name: "inbox", title: t("feature.inbox"), Icon: InboxIcon, keys: "g i", Page: InboxPage },
  { name: "search", title: t("feature.search"), Icon: SearchIcon, Page: SearchPage },
  ROOMS_FEATURE,
  {
    name: "customers",
    title: t("feature.customers"),
    Icon: UsersRoundIcon,
    keys: "g c",
    Page: CustomersPage,
  },
  {
    name: "articles",
    title: t("feature.articles"),
    Icon: BookOpenIcon,
    keys: "g h",
    Page: ArticlesPage,
  },
  {
    name: "reviews",
    title: t("feature.reviews"),
    Icon: ClipboardCheckIcon,
    keys: "g q",
    Page: ReviewsPage,
  },
  {
    name: "live",
    title: t("feature.live"),
    Icon: ActivityIcon,
    keys: "g l",
    needsSupervisor: true,
    Page: LivePage,
  },
  {
    name: "reports",
    title: t("feature.reports"),
    Icon: ChartColumnIcon,
    keys: "g r",
    needsSupervisor: true,
    Page: ReportsPage,
  },
  {
    name: "settings",
    title: t("feature.settings"),
    Icon: SettingsIcon,
    keys: "g s",
    needsSupervisor: true,
    Page: SettingsPage,
    pushTexts: { health: t("healthProblem") },
  },
];
